// Converts the values of logical types with Java's library, for avro-logical.ts. Confluent's serializers use the same conversions.
// Each input line is "SCHEMA HEX TEXT" for a record with one field. The output line has the text of the value that HEX holds, and
// the encoding of the value that TEXT spells.
import java.io.*;
import java.math.BigDecimal;
import java.time.*;
import java.util.*;
import org.apache.avro.*;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;

public class AvroLogicalReference {
  public static void main(String[] args) throws Exception {
    var data = new GenericData().setFastReaderEnabled(false);
    data.addLogicalTypeConversion(new Conversions.DecimalConversion());
    data.addLogicalTypeConversion(new Conversions.BigDecimalConversion());
    data.addLogicalTypeConversion(new Conversions.UUIDConversion());
    data.addLogicalTypeConversion(new Conversions.DurationConversion());
    for (Class<?> conversion : TimeConversions.class.getClasses()) {
      data.addLogicalTypeConversion((Conversion<?>) conversion.getConstructor().newInstance());
    }
    for (String line : new BufferedReader(new InputStreamReader(System.in)).lines().toList()) {
      String[] parts = line.split(" ");
      try {
        System.out.println(convert(data, new Schema.Parser().parse(parts[0]), parts[1], parts[2]));
      } catch (RuntimeException error) {
        System.out.println("! " + error);
      }
    }
  }

  private static String convert(GenericData data, Schema schema, String hex, String text) throws IOException {
    var decoder = DecoderFactory.get().binaryDecoder(HexFormat.of().parseHex(hex), null);
    var record = new GenericDatumReader<GenericRecord>(schema, schema, data).read(null, decoder);
    Object read = record.get(0);
    record.put(0, switch (read) {
      case BigDecimal _ -> new BigDecimal(text);
      case UUID _ -> UUID.fromString(text);
      case LocalDate _ -> LocalDate.parse(text);
      case LocalTime _ -> LocalTime.parse(text);
      case LocalDateTime _ -> LocalDateTime.parse(text);
      case Instant _ -> Instant.parse(text);
      default -> {
        long[] counts = Arrays.stream(text.split(",")).mapToLong(Long::parseLong).toArray();
        yield org.apache.avro.util.TimePeriod.of(counts[0], counts[1], counts[2]);
      }
    });
    var bytes = new ByteArrayOutputStream();
    var encoder = EncoderFactory.get().directBinaryEncoder(bytes, null);
    new GenericDatumWriter<GenericRecord>(schema, data).write(record, encoder);
    if (read instanceof org.apache.avro.util.TimePeriod period) {
      read = period.getMonths() + "," + period.getDays() + "," + period.getMillis();
    }
    return read + " " + HexFormat.of().formatHex(bytes.toByteArray());
  }
}
