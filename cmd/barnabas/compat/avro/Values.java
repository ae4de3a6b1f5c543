import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.apache.avro.Conversion;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/**
 * Reads lines of a schema, a tab and a value in Avro's JSON encoding. For each it prints three fields:
 * Apache Avro's binary encoding in hexadecimal, its JSON encoding, and the text of a logical type.
 */
public final class Values {
  private static final List<Conversion<?>> CONVERSIONS =
      List.of(
          new Conversions.DecimalConversion(),
          new Conversions.UUIDConversion(),
          new TimeConversions.DateConversion(),
          new TimeConversions.TimeMillisConversion(),
          new TimeConversions.TimeMicrosConversion(),
          new TimeConversions.TimestampMillisConversion(),
          new TimeConversions.TimestampMicrosConversion(),
          new TimeConversions.TimestampNanosConversion(),
          new TimeConversions.LocalTimestampMillisConversion(),
          new TimeConversions.LocalTimestampMicrosConversion(),
          new TimeConversions.LocalTimestampNanosConversion());

  private Values() {}

  public static void main(String[] args) throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] fields = line.split("\t");
      Schema schema = new Schema.Parser().parse(fields[0]);
      Object value = new GenericDatumReader<>(schema).read(null, DecoderFactory.get().jsonDecoder(schema, fields[1]));
      var binary = new ByteArrayOutputStream();
      var json = new ByteArrayOutputStream();
      write(schema, value, EncoderFactory.get().binaryEncoder(binary, null));
      write(schema, value, EncoderFactory.get().jsonEncoder(schema, json));
      String hex = HexFormat.of().formatHex(binary.toByteArray());
      out.println(hex + "\t" + json.toString(StandardCharsets.UTF_8) + "\t" + logicalText(schema, value));
    }
    out.flush();
  }

  private static void write(Schema schema, Object value, Encoder encoder) throws IOException {
    new GenericDatumWriter<>(schema).write(value, encoder);
    encoder.flush();
  }

  private static String logicalText(Schema schema, Object value) {
    for (Conversion<?> conversion : CONVERSIONS) {
      if (conversion.getLogicalTypeName().equals(schema.getProp("logicalType"))) {
        return Conversions.convertToLogicalType(value, schema, schema.getLogicalType(), conversion).toString();
      }
    }
    return "";
  }
}
