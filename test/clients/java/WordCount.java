// A Kafka Streams application with exactly_once_v2, which transactions.sh kills and restarts.
//
//   WordCount run BOOTSTRAP NAME STATE-DIRECTORY   counts the words of NAME-lines into NAME-counts, until it is killed
//   WordCount check BOOTSTRAP NAME LINES           waits until all lines are counted, and verifies every emitted count
//
// Caching is off, so every word emits a count: 1, 2, 3 and so on. A missing, repeated or reordered count reveals a record that
// was lost or processed twice.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class WordCount {
  static final int PARTITIONS = 3;
  static final int LINES_BETWEEN_REPORTS = 500;
  /** How long to wait for the next count. */
  static final long PATIENCE_MS = 45_000;

  public static void main(String[] args) throws Exception {
    if (args[0].equals("run")) run(args[1], args[2], args[3]);
    else check(args[1], args[2], Long.parseLong(args[3]));
  }

  static void run(String bootstrap, String name, String stateDirectory) {
    AtomicLong lines = new AtomicLong();
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(name + "-lines", Consumed.with(Serdes.String(), Serdes.String()))
        .peek((key, line) -> {
          long count = lines.incrementAndGet();
          if (count % LINES_BETWEEN_REPORTS == 0) System.out.println(count + " lines");
        })
        .flatMapValues(line -> Arrays.asList(line.split(" ")))
        .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
        .count(Materialized.as("counts"))
        .toStream()
        .to(name + "-counts", Produced.with(Serdes.String(), Serdes.Long()));
    Properties config = new Properties();
    config.put("application.id", name);
    config.put("bootstrap.servers", bootstrap);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("replication.factor", "3");
    config.put("statestore.cache.max.bytes", "0");
    config.put("state.dir", stateDirectory);
    config.put("consumer.auto.offset.reset", "earliest");
    // Short intervals, so that a kill always interrupts a transaction and the killed member is replaced quickly.
    config.put("consumer.max.poll.records", "50");
    config.put("producer.transaction.timeout.ms", "3000");
    String protocol = System.getProperty("group.protocol", "classic");
    config.put("group.protocol", protocol);
    if (protocol.equals("classic")) config.put("main.consumer.group.instance.id", name);
    KafkaStreams streams = new KafkaStreams(builder.build(), config);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
      return null;
    });
    streams.start();
  }

  static void check(String bootstrap, String name, long lines) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed");
    Map<String, List<Long>> counts = new TreeMap<>();
    try (KafkaConsumer<String, Long> consumer = new KafkaConsumer<>(config, new StringDeserializer(), new LongDeserializer())) {
      List<TopicPartition> partitions = new ArrayList<>();
      for (int i = 0; i < PARTITIONS; i++) partitions.add(new TopicPartition(name + "-counts", i));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      long progressMs = System.currentTimeMillis();
      // Each line has two words. One partition's counts may arrive much later than the others'.
      while (sum(counts) < 2 * lines && System.currentTimeMillis() - progressMs < PATIENCE_MS) {
        if (read(consumer, counts) > 0) progressMs = System.currentTimeMillis();
      }
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) read(consumer, counts);
    }
    counts.forEach((word, seen) -> {
      for (int i = 0; i < seen.size(); i++) {
        if (seen.get(i) == i + 1) continue;
        throw new IllegalStateException(word + ": count " + (i + 1) + " is " + seen.get(i) + " of " + seen.size());
      }
    });
    System.out.println(last(counts.get("jackdaw")) + " lines with " + sum(counts) + " words, each counted once");
  }

  static int read(KafkaConsumer<String, Long> consumer, Map<String, List<Long>> counts) {
    ConsumerRecords<String, Long> records = consumer.poll(Duration.ofMillis(200));
    for (ConsumerRecord<String, Long> record : records) {
      counts.computeIfAbsent(record.key(), word -> new ArrayList<>()).add(record.value());
    }
    return records.count();
  }

  static long sum(Map<String, List<Long>> counts) {
    return counts.values().stream().mapToLong(List::size).sum();
  }

  static long last(List<Long> seen) {
    return seen == null ? 0 : seen.get(seen.size() - 1);
  }
}
