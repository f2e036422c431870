// The Java client's load for the lost-writes report. bench/sick-broker/lost-writes/writers.ts has the arguments and the output.
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class Writes {
  static final int PARTITIONS = 3;

  public static void main(String[] args) {
    Map<String, Object> config = Map.of("bootstrap.servers", args[0], "acks", args[2], "enable.idempotence", false);
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    producer.partitionsFor(args[1]);
    long periodNs = Long.parseLong(args[3]) * 1_000_000, startNs = System.nanoTime();
    for (long n = 0; ; n++) {
      LockSupport.parkNanos(startNs + n * periodNs - System.nanoTime());
      for (int partition = 0; partition < PARTITIONS; partition++) {
        var record = new ProducerRecord<String, String>(args[1], partition, null, Long.toString(n));
        producer.send(record, (metadata, error) ->
            System.out.println(record.partition() + " " + record.value() + (error == null ? " ok" : " error")));
      }
    }
  }
}
