package barnabas.junit;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The little JSON that the fault API needs, so that tests get no further dependency. */
final class Json {
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(\\p{XDigit}{4})|(.))");

    private Json() {}

    static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            quoted.append(c < ' ' || c == '"' || c == '\\' ? String.format("\\u%04x", (int) c) : c);
        }
        return quoted.append('"').toString();
    }

    /** Returns the first string or integer with this name, at any depth of compact JSON. */
    static String field(String json, String name) {
        Matcher value = Pattern.compile("[{,]\"" + name + "\":(?:(-?\\d+)|\"((?:[^\"\\\\]++|\\\\.)*+)\")").matcher(json);
        if (!value.find()) {
            throw new BarnabasException("the broker's response has no field " + name + ": " + json);
        }
        if (value.group(1) != null) {
            return value.group(1);
        }
        return ESCAPE.matcher(value.group(2)).replaceAll(escape -> Matcher.quoteReplacement(
                escape.group(1) != null ? Character.toString(Integer.parseInt(escape.group(1), 16))
                        : escape.group().translateEscapes()));
    }
}
