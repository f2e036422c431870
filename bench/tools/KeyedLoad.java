// Sends keyed 1 KiB records at a fixed rate while one consumer reads them, all with default settings, for row P25:
//
//   KeyedLoad BOOTSTRAP TOPIC PRODUCERS RECORDS-PER-SECOND SECONDS WARMUP-SECONDS [CLIENT-PROPERTIES]
//
// Prints "measuring" after the warm-up, and then one line of results. A record's latency starts when it is due, so it includes
// any time for which the producer was blocked.
import java.io.FileReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

public class KeyedLoad {
  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> exitOn(error));
    String topic = args[1];
    int rate = Integer.parseInt(args[3]);
    long[] latencyNs = new long[rate * Integer.parseInt(args[4])];
    int warmupRecords = rate * Integer.parseInt(args[5]);
    Properties config = new Properties();
    if (args.length > 6) config.load(new FileReader(args[6]));
    config.put("bootstrap.servers", args[0]);
    byte[] value = new byte[1024];
    new Random(1).nextBytes(value);

    List<Producer<Integer, byte[]>> producers = new ArrayList<>();
    while (producers.size() < Integer.parseInt(args[2]))
      producers.add(new KafkaProducer<>(config, new IntegerSerializer(), new ByteArraySerializer()));
    new Thread(() -> consume(config, topic)).start();

    long startNs = System.nanoTime();
    for (int key = 0; key < warmupRecords + latencyNs.length; key++) {
      long dueNs = startNs + key * 1_000_000_000L / rate;
      for (long leftNs; (leftNs = dueNs - System.nanoTime()) > 0; ) LockSupport.parkNanos(Math.max(leftNs, 500_000));
      int sample = key - warmupRecords;
      if (sample == 0) System.out.println("measuring");
      producers.get(key % producers.size()).send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
        if (error != null) exitOn(error);
        if (sample >= 0) latencyNs[sample] = System.nanoTime() - dueNs;
      });
    }
    for (Producer<Integer, byte[]> producer : producers) producer.close();
    Arrays.sort(latencyNs);
    System.out.printf(Locale.ROOT, "p50 %.2f ms, p99 %.2f ms%n", latencyNs[latencyNs.length / 2] / 1e6,
        latencyNs[(int) (latencyNs.length * 0.99)] / 1e6);
    System.exit(0);
  }

  static void consume(Properties config, String topic) {
    var consumer = new KafkaConsumer<>(config, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    consumer.assign(consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList());
    for (;;) consumer.poll(Duration.ofMinutes(1));
  }

  static void exitOn(Throwable error) {
    System.err.println(error);
    System.exit(1);
  }
}
