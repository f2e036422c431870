// Reads logs with rdkafka. ../../../log-kinds/readers.ts describes the arguments and the output.
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::{ClientConfig, Message};

fn main() {
    let args: Vec<String> = std::env::args().collect();
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", &args[1]).set("group.id", &args[3]).set("auto.offset.reset", "earliest");
    config.set("isolation.level", &args[5]).set("max.partition.fetch.bytes", &args[6]);
    let consumer: BaseConsumer = config.create().unwrap();
    consumer.subscribe(&args[2].split(',').collect::<Vec<_>>()).unwrap();
    for result in consumer.iter() {
        let record = result.unwrap();
        let key = String::from_utf8_lossy(record.key().unwrap_or_default());
        let value = String::from_utf8_lossy(record.payload().unwrap_or_default());
        println!("record {} {} {key} {value}", record.topic(), record.offset());
    }
}
