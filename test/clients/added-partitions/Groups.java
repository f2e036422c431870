// Runs a classic, a consumer and a share group with the default offset reset. main.ts describes the arguments and the output.
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Groups {
  public static void main(String[] args) {
    for (String type : List.of("classic", "consumer", "share")) new Thread(() -> run(args[0], args[1], type)).start();
  }

  static void run(String bootstrap, String role, String type) {
    String group = "java-" + type + "-" + role;
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "group.id", group, "metadata.max.age.ms", 2000));
    var text = new StringDeserializer();
    if (type.equals("share")) {
      try (var consumer = new KafkaShareConsumer<>(config, text, text)) {
        consumer.subscribe(List.of("orders"));
        print(group, role, consumer::poll);
        consumer.commitSync();
      }
      return;
    }
    config.put("group.protocol", type);
    try (var consumer = new KafkaConsumer<>(config, text, text)) {
      consumer.subscribe(List.of("orders"));
      print(group, role, consumer::poll);
    }
  }

  static void print(String group, String role, Function<Duration, ConsumerRecords<String, String>> poll) {
    while (true) {
      for (var record : poll.apply(Duration.ofSeconds(1))) {
        System.out.println(group + " " + record.value());
        if (record.value().equals(role)) return;
      }
    }
  }
}
