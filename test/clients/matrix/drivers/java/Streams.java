// Tests Kafka Streams with at-least-once processing: Streams BOOTSTRAP PREFIX FEATURE… prints one JSON line per feature. A word
// count is restarted without its local state, so it must restore the counts from the changelog.
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class Streams {
  static final long PATIENCE_MS = 60_000;
  static String bootstrap;
  static String prefix;
  static KafkaStreams streams;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    prefix = args[1];
    Trying.features(args, Map.of("count", name -> count(), "restart", name -> restart()));
  }

  static void count() throws Exception {
    Trying.create(bootstrap, 3, prefix + "-lines", prefix + "-counts");
    start();
    Trying.produce(bootstrap, prefix + "-lines", "a jackdaw and a raven", "a jackdaw");
    untilCounts(Map.of("a", 3L, "jackdaw", 2L, "and", 1L, "raven", 1L));
  }

  static void restart() throws Exception {
    streams.close(Duration.ofSeconds(30));
    streams.cleanUp();
    Trying.produce(bootstrap, prefix + "-lines", "raven and jackdaw");
    start();
    untilCounts(Map.of("a", 3L, "jackdaw", 3L, "and", 2L, "raven", 2L));
    streams.close(Duration.ofSeconds(30));
  }

  static void start() throws Exception {
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream(prefix + "-lines")
        .flatMapValues(line -> Arrays.asList(line.split(" ")))
        .groupBy((key, word) -> word)
        .count(Materialized.as("counts"))
        .toStream()
        .to(prefix + "-counts", Produced.with(Serdes.String(), Serdes.Long()));
    Properties config = new Properties();
    config.put("application.id", prefix);
    config.put("bootstrap.servers", bootstrap);
    config.put("processing.guarantee", "at_least_once");
    config.put("replication.factor", "3");
    config.put("commit.interval.ms", "500");
    config.put("default.key.serde", Serdes.StringSerde.class.getName());
    config.put("default.value.serde", Serdes.StringSerde.class.getName());
    config.put("state.dir", Files.createTempDirectory(Paths.get(System.getProperty("java.io.tmpdir")), "streams").toString());
    config.put("consumer.auto.offset.reset", "earliest");
    streams = new KafkaStreams(builder.build(), config);
    streams.start();
  }

  /** Returns the latest count of each word. */
  static void untilCounts(Map<String, Long> expected) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest");
    Map<String, Long> counts = new HashMap<>();
    try (KafkaConsumer<String, Long> consumer = new KafkaConsumer<>(config, new StringDeserializer(), new LongDeserializer())) {
      List<TopicPartition> partitions = new ArrayList<>();
      for (int i = 0; i < 3; i++) partitions.add(new TopicPartition(prefix + "-counts", i));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Trying.until("the counts " + expected, PATIENCE_MS, () -> {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> counts.put(record.key(), record.value()));
        return counts.equals(expected) || streams.state() == KafkaStreams.State.ERROR;
      });
    }
    Trying.expect(expected + ", not " + counts + " in state " + streams.state(), counts.equals(expected));
  }
}
