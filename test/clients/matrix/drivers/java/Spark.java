// Tests Spark Structured Streaming: Spark BOOTSTRAP PREFIX FEATURE… prints one JSON line per feature. A query copies one topic to
// another and is restarted from its checkpoint, and a batch query reads a topic as a table.
import java.nio.file.*;
import java.util.Map;
import org.apache.spark.sql.*;
import org.apache.spark.sql.streaming.*;

public class Spark {
  static String bootstrap;
  static String prefix;
  static SparkSession spark;
  static Path checkpoint;

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    prefix = args[1];
    checkpoint = Files.createTempDirectory("checkpoint");
    Trying.features(args, Map.of("copy", name -> copy(), "restart", name -> restart(), "table", name -> table()));
  }

  static void copy() throws Exception {
    spark = SparkSession.builder().master("local[2]").config("spark.ui.enabled", "false")
        .config("spark.driver.bindAddress", "127.0.0.1").config("spark.driver.host", "127.0.0.1").getOrCreate();
    Trying.create(bootstrap, 2, prefix + "-in", prefix + "-out");
    Trying.produce(bootstrap, prefix + "-in", "one", "two", "three");
    StreamingQuery query = start();
    Trying.expectValues(bootstrap, prefix + "-out", "ONE", "TWO", "THREE");
    query.stop();
  }

  static void restart() throws Exception {
    Trying.produce(bootstrap, prefix + "-in", "four");
    StreamingQuery query = start();
    Trying.expectValues(bootstrap, prefix + "-out", "ONE", "TWO", "THREE", "FOUR");
    query.stop();
  }

  static void table() throws Exception {
    long count = spark.read().format("kafka").option("kafka.bootstrap.servers", bootstrap).option("subscribe", prefix + "-in").load().count();
    Trying.expect("4 rows, not " + count, count == 4);
  }

  static StreamingQuery start() throws Exception {
    return spark.readStream().format("kafka")
        .option("kafka.bootstrap.servers", bootstrap).option("subscribe", prefix + "-in").option("startingOffsets", "earliest")
        .load()
        .selectExpr("upper(CAST(value AS STRING)) AS value")
        .writeStream().format("kafka")
        .option("kafka.bootstrap.servers", bootstrap).option("topic", prefix + "-out")
        .option("checkpointLocation", checkpoint.toString())
        .start();
  }
}
