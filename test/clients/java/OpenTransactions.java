// Leaves two transactions open, for transactions.sh: OpenTransactions BOOTSTRAP TOPIC
//
// Partition 0 gets a normal open transaction with the transactional ID "open". Partition 1 gets a hanging transaction that the
// coordinator does not know about, as a delayed request from an old producer could cause. To reproduce that, the producer is
// forced to use the old protocol and to assume that the partition was added. Partition verification must be off.
import java.lang.reflect.Field;
import java.util.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

public class OpenTransactions {
  public static void main(String[] args) throws Exception {
    KafkaProducer<String, String> open = producer(args[0], "open");
    open.beginTransaction();
    open.send(new ProducerRecord<>(args[1], 0, null, "open")).get();

    KafkaProducer<String, String> hanging = producer(args[0], "hanging");
    hanging.beginTransaction();
    Object manager = fieldOf(hanging, "transactionManager").get(hanging);
    fieldOf(manager, "isTransactionV2Enabled").set(manager, false);
    @SuppressWarnings("unchecked")
    Set<TopicPartition> enlisted = (Set<TopicPartition>) fieldOf(manager, "partitionsInTransaction").get(manager);
    enlisted.add(new TopicPartition(args[1], 1));
    hanging.send(new ProducerRecord<>(args[1], 1, null, "hanging")).get();
    // Closing the producers would abort the transactions.
    Runtime.getRuntime().halt(0);
  }

  static KafkaProducer<String, String> producer(String bootstrap, String id) {
    Map<String, Object> config =
        Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "transaction.timeout.ms", "600000");
    KafkaProducer<String, String> producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  static Field fieldOf(Object object, String name) throws ReflectiveOperationException {
    Field field = object.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
