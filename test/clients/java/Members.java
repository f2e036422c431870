// Tests KIP-848 consumer groups with Kafka's consumer, for members.sh: Members CASE BOOTSTRAP REPLICAS
//
//   static       restarts a static member, which must not affect the other member
//   pattern      members subscribe with a regular expression and are assigned a topic that is created later
//   migration    a group migrates to group.protocol=consumer and back, one member at a time, under load
//   kept         checks the callbacks and pauses of a member that keeps its partitions while others join and leave
//
// Each member polls in its own thread and records its callbacks. The last line is the result. Any error ends the program.
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

public class Members {
  static final long PATIENCE_MS = 60_000;
  static final int PARTITIONS = 6;
  static final int CYCLES = 3;

  static String bootstrap;
  static short replicas;
  static Admin admin;

  public static void main(String[] args) throws Exception {
    bootstrap = args[1];
    replicas = Short.parseShort(args[2]);
    admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    try {
      switch (args[0]) {
        case "static" -> restartStatic();
        case "pattern" -> followPattern();
        case "migration" -> migrate();
        case "kept" -> keep();
        default -> throw new IllegalArgumentException(args[0]);
      }
    } catch (Throwable error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }

  static void restartStatic() throws Exception {
    create("static", PARTITIONS);
    Member one = new Member("static", "consumer", Map.of("group.instance.id", "one"));
    Member two = new Member("static", "consumer", Map.of("group.instance.id", "two"));
    until("three partitions each", () -> one.assigned.size() == 3 && two.assigned.size() == 3);
    Set<TopicPartition> before = Set.copyOf(one.assigned);
    int callbacks = two.callbacks.size();
    one.end();
    Member again = new Member("static", "consumer", Map.of("group.instance.id", "one"));
    until("the partitions of the one before", () -> again.assigned.equals(before));
    Member second = new Member("static", "consumer", Map.of("group.instance.id", "two"));
    until("an error for a second one of that name", () -> second.failure != null);
    System.out.println("a second one of that name: " + second.failure.getClass().getSimpleName());
    expect("no callback for the other", two.callbacks.size() == callbacks);
    System.out.println("restarted with the same partitions, no callback for the other member");
  }

  static void followPattern() throws Exception {
    create("metrics-cpu", 2);
    create("metrics-disk", 2);
    create("metric", 1);
    SubscriptionPattern pattern = new SubscriptionPattern("metrics-(cpu|disk|memory)");
    Member one = new Member("pattern", pattern);
    Member two = new Member("pattern", pattern);
    until("two partitions each", () -> one.assigned.size() == 2 && two.assigned.size() == 2);
    create("metrics-memory", 2);
    create("metrics-memory2", 2);
    until("three partitions each", () -> one.assigned.size() == 3 && two.assigned.size() == 3);
    Set<String> topics = Stream.of(one, two).flatMap(member -> member.assigned.stream()).map(TopicPartition::topic)
        .collect(Collectors.toCollection(TreeSet::new));
    System.out.println("topics: " + String.join(" ", topics));
    Member wrong = new Member("pattern", new SubscriptionPattern("metrics-("));
    until("an error for a wrong expression", () -> wrong.failure != null);
    System.out.println("a wrong expression: " + wrong.failure.getClass().getSimpleName());
  }

  static void migrate() throws Exception {
    create("migration", PARTITIONS);
    Source source = new Source("migration");
    Member one = new Member("migration", "classic", Map.of());
    Member two = new Member("migration", "classic", Map.of());
    List<Member> all = new ArrayList<>(List.of(one, two));
    shared(one, two);
    List<String> kinds = new ArrayList<>(List.of(kind()));
    for (String protocol : List.of("consumer", "classic")) {
      for (int place : List.of(0, 1)) {
        Member before = place == 0 ? one : two;
        before.end();
        Member next = new Member("migration", protocol, Map.of());
        all.add(next);
        if (place == 0) one = next;
        else two = next;
        shared(one, two);
        kinds.add(kind());
      }
    }
    Set<String> sent = source.end();
    Set<String> read = new HashSet<>();
    until("every record", () -> {
      for (Member member : all) read.addAll(member.values);
      return read.containsAll(sent);
    });
    int twice = all.stream().mapToInt(member -> member.values.size()).sum() - sent.size();
    System.out.println("the group was " + String.join(", ", kinds));
    System.out.println("every record was read, " + twice + " of " + sent.size() + " twice");
  }

  static void shared(Member one, Member two) throws Exception {
    until("three partitions each", () -> one.assigned.size() == 3 && two.assigned.size() == 3
        && Collections.disjoint(one.assigned, two.assigned));
  }

  static String kind() throws Exception {
    return admin.describeConsumerGroups(List.of("migration")).all().get().get("migration").type().toString();
  }

  /** With eager rebalancing, the group pauses for the whole rebalance. Gaps without a rebalance are printed for comparison. */
  static void keep() throws Exception {
    create("kept", PARTITIONS);
    Source source = new Source("kept");
    Member one = new Member("kept", "consumer", Map.of());
    until("all partitions", () -> one.assigned.size() == PARTITIONS);
    comeAndGo(one);
    List<Long> changing = new ArrayList<>();
    List<Long> calm = new ArrayList<>();
    List<Long> changes = new ArrayList<>();
    for (int cycle = 0; cycle < CYCLES; cycle++) {
      long began = System.nanoTime();
      Set<TopicPartition> kept = comeAndGo(one);
      long ended = System.nanoTime();
      long changeMs = (ended - began) / 1_000_000;
      changes.add(changeMs);
      Thread.sleep(changeMs);
      changing.add(one.longestGapMs(kept, began, ended));
      calm.add(one.longestGapMs(kept, ended, System.nanoTime()));
    }
    source.end();
    Collections.sort(changing);
    Collections.sort(calm);
    Collections.sort(changes);
    System.out.println("longest gaps between records of kept partitions: " + changing + " ms in changes of " + changes
        + " ms, without a change " + calm + " ms");
    expect("records during the changes", changing.get(CYCLES / 2) < changes.get(CYCLES / 2) / 2);
    System.out.println("no callback for kept partitions, no pause");
  }

  /** A second member joins, takes half of the partitions, and leaves. Returns the partitions that the first one kept. */
  static Set<TopicPartition> comeAndGo(Member one) throws Exception {
    one.callbacks.clear();
    Set<TopicPartition> before = Set.copyOf(one.assigned);
    Member two = new Member("kept", "consumer", Map.of());
    until("half of them each", () -> one.assigned.size() == 3 && two.assigned.size() == 3);
    Set<TopicPartition> moved = Set.copyOf(two.assigned);
    Set<TopicPartition> kept = before.stream().filter(partition -> !moved.contains(partition)).collect(Collectors.toSet());
    two.end();
    until("all partitions again", () -> one.assigned.size() == PARTITIONS);
    for (Set<TopicPartition> told : one.callbacks) {
      expect("callbacks for what moves alone, not " + told, Collections.disjoint(told, kept));
    }
    return kept;
  }

  record Arrival(TopicPartition partition, long atNs) {}

  static class Member implements ConsumerRebalanceListener {
    final Set<TopicPartition> assigned = ConcurrentHashMap.newKeySet();
    /** Lists the rebalance callbacks, omitting those without partitions. */
    final List<Set<TopicPartition>> callbacks = new CopyOnWriteArrayList<>();
    final Queue<String> values = new ConcurrentLinkedQueue<>();
    final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();
    final Thread thread;
    volatile Exception failure;
    volatile boolean isEnding;

    Member(String name, String protocol, Map<String, Object> settings) {
      this(name, protocol, settings, null);
    }

    Member(String group, SubscriptionPattern pattern) {
      this(group, "consumer", Map.of(), pattern);
    }

    Member(String name, String protocol, Map<String, Object> settings, SubscriptionPattern pattern) {
      Map<String, Object> config = new HashMap<>(settings);
      config.putAll(Map.of("bootstrap.servers", bootstrap, "group.id", name, "group.protocol", protocol,
          "auto.offset.reset", "earliest"));
      if (protocol.equals("classic")) config.put("heartbeat.interval.ms", 500);
      thread = new Thread(() -> {
        try (KafkaConsumer<String, String> consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
          if (pattern == null) consumer.subscribe(List.of(name), this);
          else consumer.subscribe(pattern, this);
          while (!isEnding) {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
              values.add(record.value());
              arrivals.add(new Arrival(new TopicPartition(record.topic(), record.partition()), System.nanoTime()));
            }
          }
        } catch (Exception error) {
          failure = error;
        }
      });
      thread.start();
    }

    void end() throws Exception {
      isEnding = true;
      thread.join();
      if (failure != null) throw failure;
    }

    long longestGapMs(Set<TopicPartition> partitions, long fromNs, long toNs) {
      long longest = 0;
      for (TopicPartition partition : partitions) {
        long last = fromNs;
        for (Arrival arrival : arrivals) {
          if (!arrival.partition.equals(partition) || arrival.atNs < fromNs || arrival.atNs > toNs) continue;
          longest = Math.max(longest, arrival.atNs - last);
          last = arrival.atNs;
        }
        longest = Math.max(longest, toNs - last);
      }
      return longest / 1_000_000;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      note(partitions);
      assigned.addAll(partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      note(partitions);
      assigned.removeAll(partitions);
    }

    void note(Collection<TopicPartition> partitions) {
      if (!partitions.isEmpty()) callbacks.add(Set.copyOf(partitions));
    }
  }

  /** Produces one record to each partition every ten milliseconds. */
  static class Source extends Thread {
    final String topic;
    final Set<String> sent = new HashSet<>();
    volatile boolean isEnding;

    Source(String topic) {
      this.topic = topic;
      start();
    }

    @Override
    public void run() {
      Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "acks", "all");
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
        for (int number = 0; !isEnding; number++) {
          for (int partition = 0; partition < PARTITIONS; partition++) {
            String value = partition + "/" + number;
            producer.send(new ProducerRecord<>(topic, partition, null, value));
            sent.add(value);
          }
          Thread.sleep(10);
        }
      } catch (InterruptedException error) {
        throw new IllegalStateException(error);
      }
    }

    Set<String> end() throws Exception {
      isEnding = true;
      join();
      return sent;
    }
  }

  static void create(String topic, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, partitions, replicas))).all().get();
  }

  static void until(String what, BooleanSupplier isSo) throws Exception {
    long deadline = System.nanoTime() + PATIENCE_MS * 1_000_000;
    while (!isSo.getAsBoolean()) {
      if (System.nanoTime() > deadline) throw new IllegalStateException("not within " + PATIENCE_MS + " ms: " + what);
      Thread.sleep(10);
    }
  }

  static void expect(String what, boolean isSo) {
    if (!isSo) throw new IllegalStateException("expected " + what);
  }
}
