// Runs one steady workload from Kafka's Java clients against existing topics, for row P26:
//
//   ShapedLoad BOOTSTRAP TOPIC,TOPIC,... KEY=VALUE...
//
// shaped-load.ts describes the keys. Prints "measuring" after the warm-up, "measured" once all records are acknowledged, and
// then one line of JSON. A record's latency starts when it is due, so it includes any time for which the producer was blocked.
import java.lang.management.*;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

public class ShapedLoad {
  static final long SECOND = 1_000_000_000L;
  static final Map<String, String> options = new HashMap<>();
  static final Histogram acks = new SynchronizedHistogram(3), reads = new SynchronizedHistogram(3);
  static final Histogram commits = new SynchronizedHistogram(3);
  static final AtomicLong sent = new AtomicLong(), read = new AtomicLong(), drainNs = new AtomicLong();
  static String bootstrap;
  static volatile long measuredFromNs = Long.MAX_VALUE;

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> exitOn(error));
    bootstrap = args[0];
    List<String> topics = List.of(args[1].split(","));
    for (String option : Arrays.copyOfRange(args, 2, args.length)) options.put(option.split("=")[0], option.split("=")[1]);
    List<String> written = topics.subList(0, number("writtenTopics"));
    startConsumers(topics);
    List<Producer<Long, byte[]>> producers = new ArrayList<>();
    while (producers.size() < number("producers")) producers.add(newProducer(written, topics.get(0) + "-" + producers.size()));

    byte[] text = eventText(number("recordBytes") + (4 << 20));
    long startNs = System.nanoTime();
    measuredFromNs = startNs + number("warmupSeconds") * SECOND;
    // A transactional producer blocks in each commit, so it needs its own thread.
    int threadCount = number("transactionMs") > 0 ? producers.size() : 1;
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < threadCount; i++) {
      int first = i;
      threads.add(new Thread(() -> produce(producers, written, text, startNs, first, threadCount)));
    }
    threads.forEach(Thread::start);
    sleepUntil(measuredFromNs);
    System.out.println("measuring");
    long pausedBeforeMs = pausedMs();
    for (Thread thread : threads) thread.join();
    producers.forEach(Producer::flush);
    long clientPausedMs = pausedMs() - pausedBeforeMs;
    System.out.println("measured");

    long expected = sent.get() * number("groups");
    for (long deadline = System.nanoTime() + 60 * SECOND; read.get() < expected; Thread.sleep(50))
      if (System.nanoTime() > deadline) throw new TimeoutException(read + " of " + expected + " records were read");
    System.out.printf(Locale.ROOT,
        "{\"ackP50\":%s,\"ackP99\":%s,\"ackP999\":%s,\"readP99\":%s,\"commitP50\":%s,\"drain\":%s,\"clientPaused\":%s}%n",
        ms(acks, 50), ms(acks, 99), ms(acks, 99.9), ms(reads, 99), ms(commits, 50),
        drainNs.get() == 0 ? null : drainNs.get() / 1e9, clientPausedMs);
    Runtime.getRuntime().halt(0);
  }

  /** Returns once every consumer has partitions, except for the group that reads a backlog. */
  static void startConsumers(List<String> topics) throws Exception {
    var subscriptions = options.get("isWide").equals("true") ? List.of(topics) : topics.stream().map(List::of).toList();
    List<CompletableFuture<Void>> assigned = new ArrayList<>();
    for (List<String> subscription : subscriptions)
      for (int group = 0; group < number("groups"); group++)
        for (int member = 0; member < number("members"); member++) {
          boolean isLate = group == 0 && number("backlogSeconds") > 0;
          String groupId = subscription.get(0) + "-" + group;
          var whenAssigned = new CompletableFuture<Void>();
          if (!isLate) assigned.add(whenAssigned);
          new Thread(() -> consume(subscription, groupId, isLate, whenAssigned)).start();
        }
    CompletableFuture.allOf(assigned.toArray(CompletableFuture[]::new)).get(2, TimeUnit.MINUTES);
  }

  static void consume(List<String> topics, String groupId, boolean isLate, CompletableFuture<Void> whenAssigned) {
    while (isLate && System.nanoTime() - number("backlogSeconds") * SECOND < measuredFromNs) LockSupport.parkNanos(SECOND / 20);
    long startNs = System.nanoTime();
    String commit = options.get("commit");
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", groupId, "auto.offset.reset", "earliest",
        "enable.auto.commit", commit.equals("auto"), "isolation.level",
        number("transactionMs") > 0 ? "read_committed" : "read_uncommitted");
    var consumer = new KafkaConsumer<>(config, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    consumer.subscribe(topics);
    for (;;) {
      var records = consumer.poll(Duration.ofSeconds(1));
      if (!whenAssigned.isDone() && !consumer.assignment().isEmpty()) whenAssigned.complete(null);
      long nowNs = System.nanoTime();
      for (var record : records) {
        long dueNs = record.value().getLong();
        if (dueNs < measuredFromNs) continue;
        read.incrementAndGet();
        if (!isLate) record(reads, dueNs);
        else if (nowNs - dueNs < SECOND) drainNs.compareAndSet(0, nowNs - startNs);
      }
      if (records.isEmpty()) continue;
      if (commit.equals("async")) consumer.commitAsync((offsets, error) -> recordOrExit(commits, nowNs, error));
      if (!commit.equals("sync")) continue;
      consumer.commitSync();
      record(commits, nowNs);
    }
  }

  static Producer<Long, byte[]> newProducer(List<String> topics, String transactionalId) {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
    options.forEach((key, value) -> {
      if (key.startsWith("producer.")) config.put(key.substring("producer.".length()), value);
    });
    if (number("transactionMs") > 0) config.put("transactional.id", transactionalId);
    var producer = new KafkaProducer<>(config, new LongSerializer(), new ByteArraySerializer());
    topics.forEach(producer::partitionsFor);
    if (number("transactionMs") == 0) return producer;
    producer.initTransactions();
    producer.beginTransaction();
    return producer;
  }

  /** Sends every `step`-th record, starting with record `first`. Each value begins with the time at which it was due. */
  static void produce(List<Producer<Long, byte[]>> producers, List<String> topics, byte[] text, long startNs, int first,
      int step) {
    int rate = number("rate"), size = number("recordBytes"), keys = number("keys");
    long total = (long) rate * (number("warmupSeconds") + number("seconds"));
    long transactionNs = number("transactionMs") * 1_000_000L;
    long commitAtNs = startNs + transactionNs * (first + 1) / step;
    Random random = new Random(first);
    for (long i = first; i < total; i += step) {
      long dueNs = startNs + i * SECOND / rate;
      sleepUntil(dueNs);
      var producer = producers.get((int) (i % producers.size()));
      int from = random.nextInt(text.length - size);
      byte[] value = ByteBuffer.wrap(Arrays.copyOfRange(text, from, from + size)).putLong(dueNs).array();
      Long key = keys == 0 ? null : Long.valueOf(random.nextInt(keys));
      if (dueNs >= measuredFromNs) sent.incrementAndGet();
      var record = new ProducerRecord<>(topics.get(random.nextInt(topics.size())), key, value);
      producer.send(record, (metadata, error) -> recordOrExit(acks, dueNs, error));
      long nowNs = System.nanoTime();
      if (transactionNs == 0 || nowNs < commitAtNs) continue;
      producer.commitTransaction();
      record(commits, nowNs);
      commitAtNs = System.nanoTime() + transactionNs;
      producer.beginTransaction();
    }
    if (transactionNs > 0) producers.get(first).commitTransaction();
  }

  /** JSON that compresses about as well as ordinary events do. */
  static byte[] eventText(int bytes) {
    Random random = new Random(1);
    StringBuilder text = new StringBuilder();
    while (text.length() < bytes)
      text.append("{\"order\":" + random.nextInt(1 << 30) + ",\"state\":\"shipped\",\"currency\":\"EUR\",\"amount\":"
          + random.nextInt(9999) + "},");
    return text.toString().getBytes();
  }

  /** The time that this JVM has spent in garbage collections. */
  static long pausedMs() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum();
  }

  static int number(String key) {
    return Integer.parseInt(options.get(key));
  }

  static void sleepUntil(long dueNs) {
    for (long leftNs; (leftNs = dueNs - System.nanoTime()) > 0; ) LockSupport.parkNanos(Math.max(leftNs, 500_000));
  }

  static void record(Histogram micros, long sinceNs) {
    if (sinceNs >= measuredFromNs) micros.recordValue(Math.max(0, System.nanoTime() - sinceNs) / 1_000);
  }

  static void recordOrExit(Histogram micros, long sinceNs, Exception error) {
    if (error != null) exitOn(error);
    record(micros, sinceNs);
  }

  static Double ms(Histogram micros, double percentile) {
    return micros.getTotalCount() == 0 ? null : micros.getValueAtPercentile(percentile) / 1e3;
  }

  static void exitOn(Throwable error) {
    System.err.println(error);
    Runtime.getRuntime().halt(1);
  }
}
