// Produces in transactions and times commitTransaction, for row P15:
//
//   TransactionalLoad BOOTSTRAP TOPIC COMMIT-EVERY-MS RECORD-BYTES RECORDS-PER-SECOND SECONDS WARMUP-SECONDS
//
// A rate of 0 means unthrottled. Prints one line of results, which exclude the warm-up.
import java.util.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class TransactionalLoad {
  public static void main(String[] args) throws Exception {
    long commitEveryNs = Long.parseLong(args[2]) * 1_000_000;
    byte[] value = new byte[Integer.parseInt(args[3])];
    new Random(1).nextBytes(value);
    long rate = Long.parseLong(args[4]);
    long warmNs = Long.parseLong(args[6]) * 1_000_000_000;
    long endNs = warmNs + Long.parseLong(args[5]) * 1_000_000_000;
    Map<String, Object> config = Map.of("bootstrap.servers", args[0], "transactional.id", "load-" + UUID.randomUUID(),
        "linger.ms", "5", "batch.size", "131072");
    List<Double> commitMs = new ArrayList<>();
    long records = 0;
    ByteArraySerializer bytes = new ByteArraySerializer();
    try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(config, bytes, bytes)) {
      producer.initTransactions();
      long startNs = System.nanoTime();
      long sent = 0;
      long measuredFromNs = 0;
      for (long atNs = 0; atNs < endNs; atNs = System.nanoTime() - startNs) {
        boolean isMeasured = atNs >= warmNs;
        if (isMeasured && measuredFromNs == 0) measuredFromNs = atNs;
        producer.beginTransaction();
        long dueNs = atNs + commitEveryNs;
        long before = sent;
        do {
          if (rate > 0 && sent > rate * (System.nanoTime() - startNs) / 1_000_000_000) {
            LockSupport.parkNanos(200_000);
            continue;
          }
          producer.send(new ProducerRecord<>(args[1], value));
          sent++;
        } while (System.nanoTime() - startNs < dueNs);
        long commitNs = System.nanoTime();
        producer.commitTransaction();
        if (!isMeasured) continue;
        commitMs.add((System.nanoTime() - commitNs) / 1e6);
        records += sent - before;
      }
      double seconds = (System.nanoTime() - startNs - measuredFromNs) / 1e9;
      Collections.sort(commitMs);
      System.out.printf(Locale.ROOT, "%.1f records/s, %d commits, p50 %.3f ms, p99 %.3f ms%n",
          records / seconds, commitMs.size(), percentile(commitMs, 0.5), percentile(commitMs, 0.99));
    }
  }

  static double percentile(List<Double> sorted, double part) {
    return sorted.get((int) Math.min(sorted.size() - 1, Math.floor(part * sorted.size())));
  }
}
