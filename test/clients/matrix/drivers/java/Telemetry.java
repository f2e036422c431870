// Produces and consumes until it is killed, for telemetry.ts. Arguments: bootstrap servers and a topic. One record is too large.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

class Telemetry {
  public static void main(String[] args) throws Exception {
    Map<String, Object> producing = Map.of("bootstrap.servers", args[0], "client.id", "java-producer");
    Map<String, Object> consuming = Map.of("bootstrap.servers", args[0], "client.id", "java-consumer", "group.id", "java");
    var producer = new KafkaProducer<>(producing, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(consuming, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(args[1]));
    producer.send(new ProducerRecord<>(args[1], "x".repeat(2_000_000)));
    while (true) {
      producer.send(new ProducerRecord<>(args[1], "hello"));
      consumer.poll(Duration.ofMillis(100));
      Thread.sleep(100);
    }
  }
}
