// Tests Flink's KafkaSource and KafkaSink: Flink BOOTSTRAP PREFIX FEATURE… prints one JSON line per feature. An in-process job
// copies one topic to another and is cancelled. A second job resumes from the offsets that its checkpoints committed.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Flink {
  static String bootstrap;
  static String prefix;
  static JobClient job;

  public static void main(String[] args) {
    bootstrap = args[0];
    prefix = args[1];
    Trying.features(args, Map.of("copy", name -> copy(), "restart", name -> restart(),
        "exactly-once", name -> exactlyOnce()));
  }

  static void copy() throws Exception {
    Trying.create(bootstrap, 2, prefix + "-in", prefix + "-out");
    Trying.produce(bootstrap, prefix + "-in", "one", "two", "three");
    job = start();
    Trying.expectValues(bootstrap, prefix + "-out", "ONE", "TWO", "THREE");
  }

  static void restart() throws Exception {
    try (AdminClient admin = AdminClient.create(Map.of("bootstrap.servers", bootstrap))) {
      Trying.until("the offsets of a checkpoint", 60_000, () -> {
        try {
          long sum = 0;
          for (var offset : admin.listConsumerGroupOffsets(prefix).partitionsToOffsetAndMetadata().get().values()) sum += offset.offset();
          return sum == 3;
        } catch (Exception error) {
          return false;
        }
      });
    }
    job.cancel().get();
    // If the second job had started from the beginning, it would write `ONE` to its own topic.
    Trying.create(bootstrap, 2, prefix + "-again");
    Trying.produce(bootstrap, prefix + "-in", "four");
    job = start(prefix + "-again");
    Trying.expectValues(bootstrap, prefix + "-again", "FOUR");
  }

  /** A checkpoint stores pending transactions. A job that resumes from it commits them, possibly for the second time. */
  static void exactlyOnce() throws Exception {
    String source = prefix + "-exact-in";
    String target = prefix + "-exact-out";
    Trying.create(bootstrap, 1, source, target);
    List<String> expected = new ArrayList<>();
    JobClient exact = start(source, target, DeliveryGuarantee.EXACTLY_ONCE);
    for (int i = 0; i < 30; i++) {
      // Every tenth record makes the job fail once.
      String value = i % 10 == 5 ? "fail" + i : "value" + i;
      expected.add(value.toUpperCase());
      Trying.produce(bootstrap, source, value);
    }
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed");
    List<String> read = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      TopicPartition partition = new TopicPartition(target, 0);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      Trying.until("30 records, not " + read, 120_000, () -> {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> read.add(record.value()));
        return read.size() >= expected.size();
      });
    }
    Trying.expect("three failures, not " + FAILED, FAILED.size() == 3);
    Trying.expect(expected + ", not " + read, read.equals(expected));
    exact.cancel().get();
  }

  static final Set<String> FAILED = ConcurrentHashMap.newKeySet();

  static String upperOrFail(String value) {
    if (value.startsWith("fail") && FAILED.add(value)) throw new IllegalStateException("on purpose, once");
    return value.toUpperCase();
  }

  static JobClient start() throws Exception {
    return start(prefix + "-out");
  }

  static JobClient start(String target) throws Exception {
    return start(prefix + "-in", target, DeliveryGuarantee.AT_LEAST_ONCE);
  }

  static JobClient start(String from, String target, DeliveryGuarantee guarantee) throws Exception {
    StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(1, new Configuration());
    environment.enableCheckpointing(500);
    KafkaSource<String> source = KafkaSource.<String>builder()
        .setBootstrapServers(bootstrap)
        .setTopics(from)
        .setGroupId(from.equals(prefix + "-in") ? prefix : from)
        .setStartingOffsets(OffsetsInitializer.committedOffsets(OffsetResetStrategy.EARLIEST))
        .setValueOnlyDeserializer(new SimpleStringSchema())
        .build();
    KafkaSink<String> sink = KafkaSink.<String>builder()
        .setBootstrapServers(bootstrap)
        .setDeliveryGuarantee(guarantee)
        .setTransactionalIdPrefix(target)
        .setProperty("transaction.timeout.ms", "60000")
        .setRecordSerializer(
            KafkaRecordSerializationSchema.builder().setTopic(target).setValueSerializationSchema(new SimpleStringSchema()).build())
        .build();
    environment.fromSource(source, WatermarkStrategy.noWatermarks(), "in").map(Flink::upperOrFail).sinkTo(sink);
    return environment.executeAsync(prefix);
  }
}
