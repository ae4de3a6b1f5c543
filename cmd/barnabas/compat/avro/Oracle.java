import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.util.internal.Accessor;

/**
 * Reads lines of a reader schema, a tab and a writer schema. For each it prints Apache Avro's verdict
 * (compatible, incompatible or invalid), a tab, and the reader as Avro formats it.
 */
public final class Oracle {
  private Oracle() {}

  public static void main(String[] args) throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] pair = line.split("\t");
      out.println(compare(pair[0], pair[1]));
    }
    out.flush();
  }

  private static String compare(String readerText, String writerText) {
    Schema reader;
    Schema writer;
    try {
      reader = parse(readerText);
      writer = parse(writerText);
    } catch (RuntimeException | StackOverflowError e) { // a default can contain itself
      return "invalid\t" + e.toString().replace('\n', ' ');
    }
    return (isCompatible(reader, writer) ? "compatible\t" : "incompatible\t") + reader;
  }

  /** Validates as Confluent's registry does for a new schema. */
  private static Schema parse(String text) {
    try {
      return new Schema.Parser(NameValidator.STRICT_VALIDATOR).setValidateDefaults(true).parse(text);
    } catch (AvroRuntimeException e) {
      if (!"Schema fields not set yet".equals(e.getMessage())) {
        throw e;
      }
      return parseThenValidate(text);
    }
  }

  /**
   * Validates the defaults once all types are complete. The parser cannot compare a default with a
   * record that encloses it, although the specification allows such a default.
   */
  private static Schema parseThenValidate(String text) {
    var parser = new Schema.Parser(NameValidator.STRICT_VALIDATOR).setValidateDefaults(false);
    Schema schema = parser.parse(text);
    for (Schema type : parser.getTypes().values()) {
      if (type.getType() != Schema.Type.RECORD) {
        continue;
      }
      for (Schema.Field field : type.getFields()) {
        if (field.hasDefaultValue() && !field.schema().isValidDefault(Accessor.defaultValue(field))) {
          throw new AvroRuntimeException("invalid default of field " + field.name());
        }
      }
    }
    return schema;
  }

  private static boolean isCompatible(Schema reader, Schema writer) {
    try {
      return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType()
          == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE;
    } catch (RuntimeException e) {
      if (String.valueOf(e.getMessage()).contains("matches multiple fields")) { // through aliases
        return false;
      }
      throw e;
    }
  }
}
