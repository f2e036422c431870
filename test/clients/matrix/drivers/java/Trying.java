// Shared code for the Java drivers: prints one JSON line per feature, waits for conditions, and produces and consumes.
import java.time.Duration;
import java.util.*;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

class Trying {
  interface Feature {
    void run(String name) throws Exception;
  }

  static class Absent extends Exception {}

  /** Arguments: bootstrap servers, a prefix for names, features. */
  static void features(String[] args, Map<String, Feature> features) {
    for (String feature : List.of(args).subList(2, args.length)) {
      String outcome = "\"works\"";
      try {
        Feature known = features.get(feature);
        if (known == null) throw new Absent();
        known.run(args[1] + "-" + feature);
      } catch (Absent absent) {
        outcome = "{\"absent\":\"not in this version\"}";
      } catch (Throwable error) {
        outcome = "{\"fails\":" + quoted(reasonOf(error)) + "}";
      }
      System.out.println("{\"feature\":\"" + feature + "\",\"outcome\":" + outcome + "}");
    }
    Runtime.getRuntime().halt(0);
  }

  static void until(String what, long patienceMs, BooleanSupplier isDone) throws Exception {
    long deadline = System.currentTimeMillis() + patienceMs;
    while (!isDone.getAsBoolean()) {
      if (System.currentTimeMillis() > deadline) throw new Exception("waited " + patienceMs / 1000 + " s for " + what);
      Thread.sleep(10);
    }
  }

  static void expect(String what, boolean isSo) throws Exception {
    if (!isSo) throw new Exception("expected " + what);
  }

  /** Also adds the credentials for a secure cluster (--secure). */
  static Map<String, Object> withLogin(Map<String, Object> config) {
    Map<String, Object> all = new HashMap<>(config);
    String file = System.getenv("MATRIX_PROPERTIES");
    if (file == null) return all;
    Properties login = new Properties();
    try (java.io.Reader reader = new java.io.FileReader(file)) {
      login.load(reader);
    } catch (java.io.IOException error) {
      throw new java.io.UncheckedIOException(error);
    }
    login.forEach((name, value) -> all.put(name.toString(), value));
    return all;
  }

  static void create(String bootstrap, int partitions, String... topics) throws Exception {
    try (AdminClient admin = AdminClient.create(Map.of("bootstrap.servers", bootstrap))) {
      List<NewTopic> news = new ArrayList<>();
      for (String topic : topics) news.add(new NewTopic(topic, partitions, (short) 3));
      admin.createTopics(news).all().get();
    }
  }

  static void produce(String bootstrap, String topic, String... values) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "acks", "all");
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (String value : values) producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  /** Consumes a topic from the beginning until all expected values arrive. Duplicates are allowed, but other values are not. */
  static void expectValues(String bootstrap, String topic, String... values) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest");
    Set<String> expected = new TreeSet<>(List.of(values));
    Set<String> read = new TreeSet<>();
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      List<TopicPartition> partitions = new ArrayList<>();
      consumer.partitionsFor(topic).forEach(one -> partitions.add(new TopicPartition(topic, one.partition())));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      until(expected + " in " + topic, 120_000, () -> {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> read.add(record.value()));
        return read.size() >= expected.size();
      });
    }
    expect(expected + ", not " + read, read.equals(expected));
  }

  static String reasonOf(Throwable error) {
    Throwable cause = error;
    while (cause.getCause() != null) cause = cause.getCause();
    return cause.getClass() == Exception.class ? cause.getMessage() : cause.getClass().getSimpleName() + ": " + cause.getMessage();
  }

  static String quoted(String text) {
    return '"' + text.replaceAll("[\"\\\\]", "'").replaceAll("\\p{Cntrl}", " ") + '"';
  }
}
