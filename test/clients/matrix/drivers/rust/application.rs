// A producer and a consumer for the failover measurement. ../../../failover/libraries.ts describes the arguments and the output.
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::{ClientConfig, Message};
use std::time::Duration;

#[tokio::main]
async fn main() {
    let args: Vec<String> = std::env::args().collect();
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", &args[1]);
    if args[5] == "consumer" {
        let consumer: BaseConsumer = config.set("group.id", &args[3]).create().unwrap();
        consumer.subscribe(&[&args[2]]).unwrap();
        for result in consumer.iter() {
            match result {
                Ok(record) => {
                    let id = String::from_utf8_lossy(record.payload().unwrap());
                    println!("record {} {} {id}", record.partition(), record.offset());
                }
                Err(error) => eprintln!("{error}"),
            }
        }
    }
    let producer: FutureProducer = config.create().unwrap();
    for line in std::io::stdin().lines() {
        let (id, topic, producer) = (line.unwrap(), args[2].clone(), producer.clone());
        tokio::spawn(async move {
            match producer.send(FutureRecord::to(&topic).key(&id).payload(&id), Duration::ZERO).await {
                Ok(_) => println!("sent {id}"),
                Err((error, _)) => println!("failed {id} {error}"),
            }
        });
    }
}
