// Checks pairs of schemas with Avro's Java library. For each pair, it reads two lines from stdin and prints five: both schemas in
// normalized form, whether the first can read the second's data, the reverse, and the second schema with the first as a
// reference. A line that starts with "!" is an error.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

public class Judge {
  public static void main(String[] arguments) throws Exception {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    for (String first = in.readLine(); first != null; first = in.readLine()) {
      String a = first;
      String b = in.readLine();
      out.println(resultOf(() -> parser().parse(a).toString()));
      out.println(resultOf(() -> parser().parse(b).toString()));
      out.println(resultOf(() -> reads(a, b)));
      out.println(resultOf(() -> reads(b, a)));
      out.println(resultOf(() -> withReference(b, a)));
    }
    out.flush();
  }

  /** Uses the parser settings that Confluent's registry applies to new schemas. */
  private static Schema.Parser parser() {
    return new Schema.Parser(NameValidator.STRICT_VALIDATOR).setValidateDefaults(true);
  }

  /** Registries treat an exception as incompatible. One is thrown if a field matches several of the writer's fields. */
  private static String reads(String reader, String writer) {
    Schema parsedReader = parser().parse(reader);
    Schema parsedWriter = parser().parse(writer);
    try {
      return SchemaCompatibility.checkReaderWriterCompatibility(parsedReader, parsedWriter).getType().toString();
    } catch (AvroRuntimeException error) {
      return "INCOMPATIBLE";
    }
  }

  private static String withReference(String text, String reference) {
    var parser = parser();
    Schema referredTo = parser.parse(reference);
    return parser.parse(text).toString(List.of(referredTo), false);
  }

  private static String resultOf(Callable<String> question) {
    try {
      return question.call();
    } catch (Exception | StackOverflowError error) {
      return ("! " + error).replaceAll("\\s+", " ");
    }
  }
}
