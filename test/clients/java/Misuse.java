// Shows the errors that Kafka's client gets for misused transactions, for transactions.sh: Misuse BOOTSTRAP REPLICAS
// Prints one line per case, with the action and the resulting error or outcome.
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;

public class Misuse {
  interface Step {
    void run() throws Exception;
  }

  static String bootstrap;
  static Admin admin;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    create("misuse", args[1]);
    create("short-lived", args[1]);

    KafkaProducer<String, String> one = producer("one", 60_000);
    tell("a commit without a begin", one::commitTransaction);
    tell("a begin before initTransactions", producer("another", 60_000)::beginTransaction);
    tell("a timeout above the maximum", producer("slow", 900_001)::initTransactions);
    tell("an unknown id", () -> admin.describeTransactions(List.of("nobody")).all().get());

    one.initTransactions();
    one.beginTransaction();
    one.send(new ProducerRecord<>("misuse", "one")).get();
    KafkaProducer<String, String> two = producer("one", 60_000);
    two.initTransactions();
    tell("a send of the older of two instances", () -> one.send(new ProducerRecord<>("misuse", "late")).get());
    tell("a commit of the older of two instances", one::commitTransaction);

    two.beginTransaction();
    two.send(new ProducerRecord<>("short-lived", "gone")).get();
    two.send(new ProducerRecord<>("misuse", "stays")).get();
    admin.deleteTopics(List.of("short-lived")).all().get();
    tell("a commit after a partition of it was deleted", two::commitTransaction);
    two.beginTransaction();
    two.send(new ProducerRecord<>("misuse", "next")).get();
    tell("the transaction after that", two::commitTransaction);
    Runtime.getRuntime().halt(0);
  }

  static void tell(String what, Step step) {
    String outcome = "done";
    try {
      step.run();
    } catch (ExecutionException error) {
      outcome = error.getCause().getClass().getSimpleName();
    } catch (Exception error) {
      // Some errors have no dedicated exception class.
      outcome = error.getClass() == KafkaException.class ? error.getMessage() : error.getClass().getSimpleName();
    }
    System.out.println(what + ": " + outcome);
  }

  static void create(String topic, String replicas) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, Short.parseShort(replicas)))).all().get();
  }

  static KafkaProducer<String, String> producer(String id, int timeoutMs) {
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "transaction.timeout.ms", timeoutMs);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }
}
