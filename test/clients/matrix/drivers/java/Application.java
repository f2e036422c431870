// A producer and a consumer for the failover measurement. ../../../failover/libraries.ts describes the arguments and the output.
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Application {
  public static void main(String[] args) {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", args[0]));
    if (args[4].equals("consumer")) {
      config.put("group.id", args[2]);
      consume(config, args[1]);
    } else {
      produce(config, args[1]);
    }
  }

  static void consume(Map<String, Object> config, String topic) {
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        System.out.println("record " + record.partition() + " " + record.offset() + " " + record.value());
      }
    }
  }

  static void produce(Map<String, Object> config, String topic) {
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String id = lines.nextLine();
      producer.send(
          new ProducerRecord<>(topic, id, id),
          (metadata, error) -> System.out.println(error == null ? "sent " + id : "failed " + id + " " + error));
    }
  }
}
