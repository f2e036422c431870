// Converts Avro data with Java's library, for avro.ts. Each input line is "schema TEXT", "json TEXT" or "hex BYTES". The output
// has one line for each: nothing, the binary encoding in hex, or the JSON encoding. A rejection starts with "!".
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.apache.avro.Schema;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;

public class AvroReference {
  private static Schema schema;

  public static void main(String[] args) throws IOException {
    // Corrupt lengths must fail instead of filling the heap.
    for (String limit : new String[] {"bytes", "string", "collectionItems"}) {
      System.setProperty("org.apache.avro.limits." + limit + ".maxLength", "100000");
    }
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (var out = new PrintWriter(System.out, false, StandardCharsets.UTF_8)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] parts = line.split(" ", 2);
        try {
          out.println(run(parts[0], parts[1]));
        } catch (Exception | StackOverflowError error) {
          out.println("! " + error.toString().replaceAll("\\s", " "));
        }
      }
    }
  }

  private static String run(String command, String input) throws IOException {
    if (command.equals("schema")) {
      schema = new Schema.Parser().setValidateDefaults(false).parse(input);
      return "";
    }
    boolean isJson = command.equals("json");
    var data = new GenericData().setFastReaderEnabled(false);
    var bytes = new ByteArrayOutputStream();
    Decoder decoder = isJson
        ? DecoderFactory.get().jsonDecoder(schema, input)
        : DecoderFactory.get().binaryDecoder(HexFormat.of().parseHex(input), null);
    Encoder encoder = isJson ? EncoderFactory.get().binaryEncoder(bytes, null) : EncoderFactory.get().jsonEncoder(schema, bytes);
    new GenericDatumWriter<Object>(schema, data).write(new GenericDatumReader<Object>(schema, schema, data).read(null, decoder), encoder);
    encoder.flush();
    return isJson ? HexFormat.of().formatHex(bytes.toByteArray()) : bytes.toString(StandardCharsets.UTF_8);
  }
}
