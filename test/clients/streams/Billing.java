// One instance of a Kafka Streams application with exactly_once_v2, which main.ts starts, stops and kills.
//
//   Billing BOOTSTRAP PROTOCOL INSTANCE STATE-DIRECTORY
//
// It rekeys orders by customer, joins them with the table of customers, and numbers each customer's orders in an invoice such as
// "name of c3 #7". Caching is off, so a missing or repeated number reveals an order that was lost or processed twice.
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class Billing {
  public static void main(String[] args) throws Exception {
    StreamsBuilder builder = new StreamsBuilder();
    KTable<String, String> customers = builder.table("customers", Materialized.as("customers"));
    builder.<String, String>stream("orders")
        .selectKey((orderId, customerId) -> customerId)
        .join(customers, (customerId, name) -> name, Joined.as("by-customer"))
        .groupByKey()
        .aggregate(() -> " #0", (customerId, name, last) -> name + " #" + (numberOf(last) + 1), Materialized.as("invoices"))
        .toStream()
        .to("invoices");

    Properties config = new Properties();
    config.put("application.id", "billing");
    config.put("bootstrap.servers", args[0]);
    config.put("group.protocol", args[1]);
    config.put("client.id", args[2]);
    // Only advertised, for interactive queries. Nothing listens on it or connects to it.
    config.put("application.server", args[2] + ".invalid:1");
    config.put("state.dir", args[3]);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("num.stream.threads", "2");
    config.put("replication.factor", "3");
    config.put("statestore.cache.max.bytes", "0");
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    if (args[1].equals("classic")) config.put("main.consumer.session.timeout.ms", "10000");
    KafkaStreams streams = new KafkaStreams(builder.build(), config);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
      return null;
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
    printHosts(streams);
  }

  static int numberOf(String invoice) {
    return Integer.parseInt(invoice.substring(invoice.indexOf('#') + 1));
  }

  /** Prints the instances that interactive queries would go to, and their total of active partitions, whenever these change. */
  static void printHosts(KafkaStreams streams) throws InterruptedException {
    for (String last = ""; !streams.state().hasStartedOrFinishedShuttingDown(); Thread.sleep(200)) {
      if (streams.state() != KafkaStreams.State.RUNNING) continue;
      Set<String> hosts = new TreeSet<>();
      int partitions = 0;
      for (StreamsMetadata instance : streams.metadataForAllStreamsClients()) {
        hosts.add(instance.host());
        partitions += instance.topicPartitions().size();
      }
      String line = partitions + " partitions at " + hosts;
      if (!line.equals(last)) System.out.println(last = line);
    }
  }
}
