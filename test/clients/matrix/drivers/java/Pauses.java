// The Java client's load for the sick-broker benchmark. bench/sick-broker/client-loads.ts describes the arguments and the output.
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Pauses {
  static final int PARTITIONS = 3;
  static final long PERIOD_NS = 500_000_000;
  static final Map<String, Object> config = new HashMap<>();

  public static void main(String[] args) {
    config.put("bootstrap.servers", args[0]);
    for (int i = 5; i < args.length; i++) config.put(args[i].split("=")[0], args[i].split("=")[1]);
    String source = args[1], target = args[2], group = args[3], transactionalId = args[4];
    new Thread(() -> produce(target, group)).start();
    new Thread(() -> consume(source, group)).start();
    transact(target, group, transactionalId);
  }

  static void produce(String target, String group) {
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    for (long n = 0; ; n++) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        var record = new ProducerRecord<String, String>(target, partition, null, group + " produce " + n);
        long sequence = n;
        producer.send(record, (metadata, error) -> report("produce", record.partition(), sequence, error));
      }
      LockSupport.parkNanos(PERIOD_NS);
    }
  }

  static void consume(String source, String group) {
    var consumer = new KafkaConsumer<>(configWith("group.id", group), new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(source));
    while (true) {
      try {
        for (var record : consumer.poll(Duration.ofSeconds(1))) report("consume", record.partition(), record.offset(), null);
      } catch (KafkaException error) {
        report("consume", 0, 0, error);
      }
    }
  }

  static void transact(String target, String group, String transactionalId) {
    var settings = configWith("transactional.id", transactionalId);
    for (long n = 0; ; n++) {
      var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
      try {
        for (producer.initTransactions(); ; n++) {
          producer.beginTransaction();
          for (int partition = 0; partition < PARTITIONS; partition++) {
            producer.send(new ProducerRecord<>(target, partition, null, group + " transact " + n));
          }
          producer.commitTransaction();
          report("transact", 0, n, null);
          LockSupport.parkNanos(PERIOD_NS);
        }
      } catch (KafkaException error) {
        report("transact", 0, n, error);
        producer.close(Duration.ZERO);
      }
    }
  }

  static Map<String, Object> configWith(String key, String value) {
    var extended = new HashMap<>(config);
    extended.put(key, value);
    return extended;
  }

  static void report(String role, int partition, long n, Exception error) {
    if (error != null) System.err.println(error);
    System.out.println(role + " " + partition + " " + n + (error == null ? " ok" : " error"));
  }
}
