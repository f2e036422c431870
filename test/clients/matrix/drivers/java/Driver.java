// Tests one kafka-clients version, 2.1 or later: Driver BOOTSTRAP PREFIX FEATURE… prints one JSON line per feature. The features
// are defined in ../../features.ts. Methods that differ between versions are invoked by reflection (`call`).
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.*;

public class Driver {
  static final long PATIENCE_MS = 30_000;
  static final Duration SHORT = Duration.ofMillis(100);
  static final long FIRST_MS = 1_700_000_000_000L;
  static String bootstrap;
  static AdminClient admin;

  public static void main(String[] args) {
    bootstrap = args[0];
    Map<String, Trying.Feature> features = new HashMap<>();
    features.put("records", name -> roundTrip(name, Map.of()));
    for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
      features.put(codec, name -> roundTrip(name, Map.of("compression.type", codec, "linger.ms", "50")));
    }
    features.put("idempotence", name -> roundTrip(name, Map.of("enable.idempotence", "true")));
    features.put("transactions", Driver::transactions);
    features.put("headers", Driver::headers);
    features.put("groups", topic -> groups(topic, Map.of()));
    features.put("assigned-groups", topic -> {
      if (!ConsumerConfig.configNames().contains("group.protocol")) throw new Trying.Absent();
      groups(topic, Map.of("group.protocol", "consumer"));
    });
    features.put("times", Driver::times);
    features.put("topic-admin", Driver::topicAdmin);
    features.put("group-admin", Driver::groupAdmin);
    features.put("delete-records", Driver::deleteRecords);
    admin = AdminClient.create(Trying.withLogin(Map.of("bootstrap.servers", bootstrap)));
    Trying.features(args, features);
  }

  static void roundTrip(String topic, Map<String, String> settings) throws Exception {
    create(topic, 3);
    Map<String, Object> config = producerConfig();
    config.putAll(settings);
    Set<String> sent = new TreeSet<>();
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(config)) {
      List<java.util.concurrent.Future<RecordMetadata>> answers = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        String value = i + ":" + String.join("", Collections.nCopies(50, "jackdaw "));
        sent.add(value);
        answers.add(producer.send(new ProducerRecord<>(topic, "k" + i, value)));
      }
      for (java.util.concurrent.Future<RecordMetadata> answer : answers) expect("an offset", answer.get().offset() >= 0);
    }
    List<String> read = new ArrayList<>();
    for (ConsumerRecord<String, String> record : readAll(topic, 3, sent.size())) read.add(record.value());
    expect("100 records, each once", read.size() == sent.size() && new TreeSet<>(read).equals(sent));
  }

  static void transactions(String topic) throws Exception {
    create(topic, 1);
    try (KafkaProducer<String, String> older = transactional(topic); KafkaProducer<String, String> newer = transactional(topic)) {
      older.initTransactions();
      inTransaction(older, topic, "aborted", 1);
      older.abortTransaction();
      inTransaction(older, topic, "committed", 2);
      older.commitTransaction();
      inTransaction(older, topic, "fenced", 3);
      newer.initTransactions();
      try {
        older.commitTransaction();
        throw new Exception("the older producer was not fenced");
      } catch (KafkaException fenced) {
        // ProducerFencedException or InvalidProducerEpochException.
      }
      inTransaction(newer, topic, "newer", 4);
      newer.commitTransaction();
    }
    Map<String, Object> config = consumerConfig();
    config.put("isolation.level", "read_committed");
    List<String> read = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(config)) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      pollUntil("two records", () -> read.size() >= 2, record -> read.add(record.value()), consumer);
    }
    expect("what was committed, not " + read, read.equals(List.of("committed", "newer")));
    until("the offset of the last commit", () -> {
      OffsetAndMetadata offset = get(admin.listConsumerGroupOffsets(topic).partitionsToOffsetAndMetadata()).get(new TopicPartition(topic, 0));
      return offset != null && offset.offset() == 4;
    });
  }

  static KafkaProducer<String, String> transactional(String id) {
    Map<String, Object> config = producerConfig();
    config.put("transactional.id", id);
    return new KafkaProducer<>(config);
  }

  /** Begins a transaction with a record and an offset. Offsets take a group ID until 3.9, and group metadata since 2.5. */
  static void inTransaction(KafkaProducer<String, String> producer, String topic, String value, long offset) throws Exception {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, 0, null, value)).get();
    Map<TopicPartition, OffsetAndMetadata> offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset));
    Object group = topic;
    try {
      group = Class.forName("org.apache.kafka.clients.consumer.ConsumerGroupMetadata").getConstructor(String.class).newInstance(topic);
    } catch (ClassNotFoundException | NoSuchMethodException old) {
      // Fall back to the group ID.
    }
    KafkaProducer.class.getMethod("sendOffsetsToTransaction", Map.class, group.getClass()).invoke(producer, offsets, group);
  }

  static void headers(String topic) throws Exception {
    create(topic, 1);
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(producerConfig())) {
      ProducerRecord<String, String> record = new ProducerRecord<>(topic, 0, FIRST_MS, "key", "value");
      record.headers().add("a", bytes("1")).add("a", bytes("2")).add("empty", new byte[0]).add("none", null);
      producer.send(record).get();
      producer.send(new ProducerRecord<>(topic, 0, FIRST_MS + 1, "key", (String) null)).get();
    }
    List<ConsumerRecord<String, String>> read = readAll(topic, 1, 2);
    List<String> headers = new ArrayList<>();
    for (Header header : read.get(0).headers()) {
      headers.add(header.key() + "=" + (header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8)));
    }
    expect("the headers as sent, not " + headers, headers.equals(List.of("a=1", "a=2", "empty=", "none=null")));
    expect("the timestamps as sent", read.get(0).timestamp() == FIRST_MS && read.get(1).timestamp() == FIRST_MS + 1);
    expect("a tombstone", read.get(1).value() == null);
  }

  static void groups(String topic, Map<String, String> settings) throws Exception {
    create(topic, 4);
    produce(topic, 4, "first");
    Map<String, Object> config = consumerConfig();
    config.put("group.id", topic);
    config.putAll(settings);
    config.put("enable.auto.commit", "false");
    Set<String> read = new TreeSet<>();
    try (KafkaConsumer<String, String> one = new KafkaConsumer<>(config)) {
      one.subscribe(List.of(topic));
      pollUntil("the first member to read all", () -> read.size() == 4, record -> read.add(record.value()), one);
      try (KafkaConsumer<String, String> two = new KafkaConsumer<>(config)) {
        two.subscribe(List.of(topic));
        pollUntil("two partitions for each of two members", () -> one.assignment().size() == 2 && two.assignment().size() == 2,
            record -> {}, one, two);
      }
      pollUntil("all partitions for the one that stays", () -> one.assignment().size() == 4, record -> {}, one);
      Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
      for (TopicPartition partition : one.assignment()) offsets.put(partition, new OffsetAndMetadata(1));
      one.commitSync(offsets);
    }
    produce(topic, 4, "second");
    Set<String> after = new TreeSet<>();
    try (KafkaConsumer<String, String> restarted = new KafkaConsumer<>(config)) {
      restarted.subscribe(List.of(topic));
      pollUntil("what came after the restart", () -> after.size() == 4, record -> after.add(record.value()), restarted);
    }
    expect("only what was not committed, not " + after, after.equals(Set.of("second-0", "second-1", "second-2", "second-3")));
  }

  static void times(String topic) throws Exception {
    create(topic, 1);
    produce(topic, 1, "a", FIRST_MS);
    produce(topic, 1, "b", FIRST_MS + 1_000);
    produce(topic, 1, "c", FIRST_MS + 2_000);
    TopicPartition partition = new TopicPartition(topic, 0);
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(consumerConfig())) {
      OffsetAndTimestamp found = consumer.offsetsForTimes(Map.of(partition, FIRST_MS + 500)).get(partition);
      expect("offset 1, not " + found, found != null && found.offset() == 1 && found.timestamp() == FIRST_MS + 1_000);
      expect("none after the last", consumer.offsetsForTimes(Map.of(partition, FIRST_MS + 5_000)).get(partition) == null);
      expect("begin and end", consumer.beginningOffsets(List.of(partition)).get(partition) == 0
          && consumer.endOffsets(List.of(partition)).get(partition) == 3);
    }
  }

  static void topicAdmin(String topic) throws Exception {
    create(topic, 2);
    until("it is listed", () -> get(admin.listTopics().names()).contains(topic));
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    alter(resource, new ConfigEntry("retention.ms", "3600000"));
    until("the changed configuration", () -> configOf(resource).get("retention.ms").value().equals("3600000"));
    admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(5))).all().get();
    until("five partitions with leaders", () -> {
      List<TopicPartitionInfo> partitions = describe(topic).partitions();
      return partitions.size() == 5 && partitions.stream().allMatch(one -> one.leader() != null && !one.leader().isEmpty());
    });
    admin.deleteTopics(List.of(topic)).all().get();
    until("it is gone", () -> !get(admin.listTopics().names()).contains(topic));
  }

  static void groupAdmin(String topic) throws Exception {
    create(topic, 1);
    produce(topic, 1, "x");
    Map<String, Object> config = consumerConfig();
    config.put("group.id", topic);
    try (KafkaConsumer<String, String> member = new KafkaConsumer<>(config)) {
      member.subscribe(List.of(topic));
      List<String> read = new ArrayList<>();
      pollUntil("a record", () -> read.size() == 1, record -> read.add(record.value()), member);
      member.commitSync();
      expect("it is listed", admin.listConsumerGroups().all().get().stream().anyMatch(group -> group.groupId().equals(topic)));
      expect("one member", admin.describeConsumerGroups(List.of(topic)).all().get().get(topic).members().size() == 1);
      Map<TopicPartition, OffsetAndMetadata> offsets = admin.listConsumerGroupOffsets(topic).partitionsToOffsetAndMetadata().get();
      expect("offset 1, not " + offsets, offsets.get(new TopicPartition(topic, 0)).offset() == 1);
    }
    admin.deleteConsumerGroups(List.of(topic)).all().get();
    expect("it is gone", admin.listConsumerGroups().all().get().stream().noneMatch(group -> group.groupId().equals(topic)));
  }

  static void deleteRecords(String topic) throws Exception {
    create(topic, 1);
    for (String value : List.of("a", "b", "c")) produce(topic, 1, value);
    TopicPartition partition = new TopicPartition(topic, 0);
    long low = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).lowWatermarks().get(partition).get().lowWatermark();
    expect("low watermark 2, not " + low, low == 2);
    expect("the rest", readAll(topic, 1, 1).get(0).value().equals("c-0"));
  }

  // ---- Shared helpers

  static Map<String, Object> producerConfig() {
    return Trying.withLogin(Map.of("bootstrap.servers", bootstrap, "acks", "all",
        "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class));
  }

  static Map<String, Object> consumerConfig() {
    return Trying.withLogin(Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest",
        "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
  }

  static void create(String topic, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 3))).all().get();
  }

  /** One record `VALUE-N` for each partition N. */
  static void produce(String topic, int partitions, String value) throws Exception {
    produce(topic, partitions, value, System.currentTimeMillis());
  }

  static void produce(String topic, int partitions, String value, long timestamp) throws Exception {
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(producerConfig())) {
      for (int i = 0; i < partitions; i++) producer.send(new ProducerRecord<>(topic, i, timestamp, null, value + "-" + i)).get();
    }
  }

  static List<ConsumerRecord<String, String>> readAll(String topic, int partitions, int count) throws Exception {
    List<ConsumerRecord<String, String>> read = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(consumerConfig())) {
      List<TopicPartition> all = new ArrayList<>();
      for (int i = 0; i < partitions; i++) all.add(new TopicPartition(topic, i));
      consumer.assign(all);
      consumer.seekToBeginning(all);
      pollUntil(count + " records", () -> read.size() >= count, read::add, consumer);
    }
    return read;
  }

  @SafeVarargs
  static void pollUntil(String what, BooleanSupplier isDone, Consumer<ConsumerRecord<String, String>> onRecord,
      KafkaConsumer<String, String>... consumers) throws Exception {
    until(what, () -> {
      for (KafkaConsumer<String, String> consumer : consumers) consumer.poll(SHORT).forEach(onRecord);
      return isDone.getAsBoolean();
    });
  }

  static void until(String what, BooleanSupplier isDone) throws Exception {
    Trying.until(what, PATIENCE_MS, isDone);
  }

  static void expect(String what, boolean isSo) throws Exception {
    Trying.expect(what, isSo);
  }

  static Map<String, ConfigEntry> configOf(ConfigResource resource) {
    Map<String, ConfigEntry> entries = new HashMap<>();
    for (ConfigEntry entry : get(admin.describeConfigs(List.of(resource)).all()).get(resource).entries()) entries.put(entry.name(), entry);
    return entries;
  }

  /** `all` until 3.9, `allTopicNames` since 3.1. */
  @SuppressWarnings("unchecked")
  static TopicDescription describe(String topic) {
    Object result = admin.describeTopics(List.of(topic));
    Object future = has(result, "allTopicNames") ? call(result, "allTopicNames") : call(result, "all");
    return get((KafkaFuture<Map<String, TopicDescription>>) future).get(topic);
  }

  /** `alterConfigs` until 3.9, `incrementalAlterConfigs` since 2.3. */
  static void alter(ConfigResource resource, ConfigEntry entry) throws Exception {
    Object result;
    if (has(admin, "incrementalAlterConfigs")) {
      Class<?> type = Class.forName("org.apache.kafka.clients.admin.AlterConfigOp$OpType");
      Object set = type.getMethod("valueOf", String.class).invoke(null, "SET");
      Object change = Class.forName("org.apache.kafka.clients.admin.AlterConfigOp").getConstructor(ConfigEntry.class, type).newInstance(entry, set);
      result = AdminClient.class.getMethod("incrementalAlterConfigs", Map.class).invoke(admin, Map.of(resource, List.of(change)));
    } else {
      result = AdminClient.class.getMethod("alterConfigs", Map.class).invoke(admin, Map.of(resource, new Config(List.of(entry))));
    }
    ((KafkaFuture<?>) call(result, "all")).get();
  }

  static boolean has(Object object, String method) {
    return Arrays.stream(object.getClass().getMethods()).anyMatch(one -> one.getName().equals(method));
  }

  static Object call(Object object, String method) {
    try {
      return object.getClass().getMethod(method).invoke(object);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }

  static <T> T get(KafkaFuture<T> future) {
    try {
      return future.get();
    } catch (Exception error) {
      throw new IllegalStateException(Trying.reasonOf(error), error);
    }
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
