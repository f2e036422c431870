// Reads logs with Kafka's Java client. ../../../log-kinds/readers.ts describes the arguments and the output.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class LogReader {
  public static void main(String[] args) {
    Map<String, Object> config = Map.of(
        "bootstrap.servers", args[0], "group.id", args[2], "auto.offset.reset", "earliest",
        "isolation.level", args[4], "max.partition.fetch.bytes", args[5]);
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(args[1].split(",")));
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        String value = Objects.toString(record.value(), "");
        System.out.println("record " + record.topic() + " " + record.offset() + " " + record.key() + " " + value);
      }
    }
  }
}
