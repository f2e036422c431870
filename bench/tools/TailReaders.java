// Runs a producer at a fixed rate and several consumers that tail the topic, each in its own group. Arguments: bootstrap servers,
// topic, consumers, records per second, seconds. Prints the total bytes consumed, the seconds until the last consumer finished,
// and the p99 end-to-end latency in milliseconds.
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class TailReaders {
  static final int RECORD_BYTES = 1024;

  public static void main(String[] args) throws Exception {
    String bootstrap = args[0], topic = args[1];
    int consumers = Integer.parseInt(args[2]), rate = Integer.parseInt(args[3]), records = rate * Integer.parseInt(args[4]);
    var threads = Executors.newCachedThreadPool(work -> {
      var thread = new Thread(work);
      thread.setDaemon(true);
      return thread;
    });
    var ready = new CountDownLatch(consumers);
    List<Future<Integer>> p99s = new ArrayList<>();
    for (int i = 0; i < consumers; i++) {
      String group = topic + "-" + i;
      p99s.add(threads.submit(() -> follow(bootstrap, topic, group, records, ready)));
    }
    ready.await();
    long began = System.nanoTime();
    write(bootstrap, topic, records, rate);
    int p99 = 0;
    for (var one : p99s) p99 = Math.max(p99, one.get());
    System.out.println((long) consumers * records * RECORD_BYTES + " " + (System.nanoTime() - began) / 1e9 + " " + p99);
  }

  static void write(String bootstrap, String topic, int records, int rate) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "acks", "all", "linger.ms", 5, "batch.size", 131072);
    try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      byte[] value = new byte[RECORD_BYTES];
      long began = System.nanoTime();
      for (int sent = 0; sent < records; sent++) {
        if (sent % 100 == 0) Thread.sleep(Math.max(0, sent * 1000L / rate - (System.nanoTime() - began) / 1_000_000));
        producer.send(new ProducerRecord<>(topic, value));
      }
    }
  }

  /** Returns the p99 latency of the second half of the records. The first half is JIT warm-up. */
  static int follow(String bootstrap, String topic, String group, int records, CountDownLatch ready) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", group);
    try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      var partitions = consumer.partitionsFor(topic).stream().map(one -> new TopicPartition(topic, one.partition())).toList();
      consumer.assign(partitions);
      consumer.seekToEnd(partitions);
      partitions.forEach(consumer::position);
      ready.countDown();
      int[] ages = new int[records];
      for (int got = 0; got < records; ) {
        var polled = consumer.poll(Duration.ofSeconds(1));
        long now = System.currentTimeMillis();
        for (var record : polled) ages[got++] = (int) (now - record.timestamp());
      }
      Arrays.sort(ages, records / 2, records);
      return ages[records - 1 - records / 200];
    }
  }
}
