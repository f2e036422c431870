// Commits a transaction like Flink's KafkaSink, for transactions.sh. One process writes, saves its producer ID and epoch, and
// exits. Another process commits using only those, and may repeat the commit after a crash.
//
//   StoredTransaction write BOOTSTRAP TOPIC ID                  writes, and prints its producer id and epoch
//   StoredTransaction commit BOOTSTRAP ID PRODUCER EPOCH VERSION  sends EndTxn for them, in that protocol (1 or 2), and once more
//
// The client has no API for this, so the program uses reflection, as Flink's FlinkKafkaInternalProducer does.
import java.lang.reflect.*;
import java.util.Map;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;

public class StoredTransaction {
  public static void main(String[] args) throws Exception {
    if (args[0].equals("write")) write(args[1], args[2], args[3]);
    else {
      for (String time : new String[] {"once", "twice"}) {
        KafkaProducer<String, String> producer = producer(args[1], args[2]);
        resume(producer, Long.parseLong(args[3]), Short.parseShort(args[4]), args[5].equals("2"));
        producer.commitTransaction();
        System.out.println("committed " + time);
      }
    }
    Runtime.getRuntime().halt(0);
  }

  static void write(String bootstrap, String topic, String id) throws Exception {
    KafkaProducer<String, String> producer = producer(bootstrap, id);
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, 0, null, id)).get();
    Object identity = fieldOf(manager(producer), "producerIdAndEpoch").get(manager(producer));
    System.out.println(fieldOf(identity, "producerId").get(identity) + " " + fieldOf(identity, "epoch").get(identity));
  }

  static void resume(KafkaProducer<String, String> producer, long producerId, short epoch, boolean isSecondProtocol)
      throws Exception {
    Object manager = manager(producer);
    Field identity = fieldOf(manager, "producerIdAndEpoch");
    transition(manager, "INITIALIZING");
    Constructor<?> constructor = identity.getType().getConstructor(long.class, short.class);
    identity.set(manager, constructor.newInstance(producerId, epoch));
    transition(manager, "READY");
    transition(manager, "IN_TRANSACTION");
    fieldOf(manager, "transactionStarted").set(manager, true);
    fieldOf(manager, "isTransactionV2Enabled").set(manager, isSecondProtocol);
  }

  static void transition(Object manager, String name) throws Exception {
    for (Method method : manager.getClass().getDeclaredMethods()) {
      if (!method.getName().equals("transitionTo") || method.getParameterCount() != 1) continue;
      method.setAccessible(true);
      for (Object state : method.getParameterTypes()[0].getEnumConstants()) {
        if (state.toString().equals(name)) method.invoke(manager, state);
      }
    }
  }

  static Object manager(KafkaProducer<String, String> producer) throws Exception {
    return fieldOf(producer, "transactionManager").get(producer);
  }

  static Field fieldOf(Object object, String name) throws Exception {
    Field field = object.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  static KafkaProducer<String, String> producer(String bootstrap, String id) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", id);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }
}
