// An application that commits a map of offsets after every poll, and never clears it. ../../../live-reset/consumers.ts describes
// the arguments and the output. With the setting idle.joins=N, it reads nothing during the N assignments that follow its first.
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

public class StaleMap {
  static int assignments = 0;

  public static void main(String[] args) {
    var config = new HashMap<String, Object>(Map.of(
        "bootstrap.servers", args[0], "group.id", args[2], "auto.offset.reset", "earliest",
        "enable.auto.commit", false, "max.poll.records", 10));
    for (int i = 4; i < args.length; i++) config.put(args[i].split("=")[0], args[i].split("=")[1]);
    int idleJoins = Integer.parseInt((String) config.getOrDefault("idle.joins", "0"));
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(args[1]), new ConsumerRebalanceListener() {
      public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) return;
        if (assignments > 0 && assignments <= idleJoins) consumer.pause(partitions);
        assignments++;
      }

      public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
    });
    var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
    while (true) {
      try {
        for (var record : consumer.poll(Duration.ofMillis(500))) {
          System.out.println("record " + record.partition() + " " + record.offset());
          LockSupport.parkNanos(20_000_000);
          offsets.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        consumer.commitSync(offsets);
        // Reports the number of assignments as that many marks, because the checker drops the digits of an event.
        System.out.println("event committed " + "+".repeat(assignments));
      } catch (KafkaException error) {
        System.out.println("event " + error.getClass().getSimpleName());
      }
    }
  }
}
