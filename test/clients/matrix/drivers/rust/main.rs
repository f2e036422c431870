// Tests one version of the rdkafka crate: driver BOOTSTRAP PREFIX FEATURE… prints one JSON line per feature. The features are
// defined in ../../features.ts.
use rdkafka::admin::{AdminClient, AdminOptions, AlterConfig, NewPartitions, NewTopic, ResourceSpecifier, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::message::{Header, Headers, Message, OwnedHeaders, OwnedMessage};
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

type Outcome = Result<(), String>;
const PATIENCE: Duration = Duration::from_secs(30);
const SHORT: Duration = Duration::from_millis(100);
const FIRST_MS: i64 = 1_700_000_000_000;

#[tokio::main]
async fn main() {
    let args: Vec<String> = std::env::args().collect();
    let driver = Driver { bootstrap: args[1].clone() };
    for feature in &args[3..] {
        let topic = format!("{}-{}", args[2], feature);
        let outcome = match feature.as_str() {
            "records" => driver.round_trip(&topic, &[]).await,
            "gzip" | "snappy" | "lz4" | "zstd" => driver.round_trip(&topic, &[("compression.type", feature)]).await,
            "idempotence" => driver.round_trip(&topic, &[("enable.idempotence", "true")]).await,
            "headers" => driver.headers(&topic).await,
            "groups" => driver.groups(&topic).await,
            "times" => driver.times(&topic).await,
            "topic-admin" => driver.topic_admin(&topic).await,
            "group-admin" => driver.group_admin(&topic).await,
            _ => Err("absent".to_string()),
        };
        let text = match outcome {
            Ok(()) => "\"works\"".to_string(),
            Err(why) if why == "absent" => "{\"absent\":\"not tested\"}".to_string(),
            Err(why) => format!("{{\"fails\":\"{}\"}}", why.replace(['"', '\\', '\n'], "'")),
        };
        println!("{{\"feature\":\"{feature}\",\"outcome\":{text}}}");
    }
    std::process::exit(0);
}

struct Driver {
    bootstrap: String,
}

/// A record for a partition.
struct Sent<'a> {
    partition: Option<i32>,
    key: Option<&'a str>,
    value: Option<&'a str>,
    timestamp: Option<i64>,
    headers: Option<OwnedHeaders>,
}

fn value(value: &str) -> Sent<'_> {
    Sent { partition: None, key: None, value: Some(value), timestamp: None, headers: None }
}

impl Driver {
    async fn round_trip(&self, topic: &str, settings: &[(&str, &str)]) -> Outcome {
        self.create(topic, 3).await?;
        let values: Vec<String> = (0..100).map(|i| format!("{i}:{}", "jackdaw ".repeat(50))).collect();
        let keys: Vec<String> = (0..100).map(|i| format!("k{i}")).collect();
        let records = values.iter().zip(&keys).map(|(text, key)| Sent { key: Some(key), ..value(text) }).collect();
        self.produce(topic, records, settings).await?;
        let read = self.read_all(topic, 3, values.len())?;
        let mut texts: Vec<String> = read.iter().map(text_of).collect();
        texts.sort();
        let mut expected = values.clone();
        expected.sort();
        expect("100 records, each once", texts == expected)
    }

    async fn headers(&self, topic: &str) -> Outcome {
        self.create(topic, 1).await?;
        let headers = OwnedHeaders::new()
            .insert(Header { key: "a", value: Some("1") })
            .insert(Header { key: "a", value: Some("2") })
            .insert(Header { key: "empty", value: Some("") })
            .insert(Header { key: "none", value: None::<&str> });
        let first = Sent { timestamp: Some(FIRST_MS), headers: Some(headers), ..value("value") };
        let second = Sent { partition: None, key: Some("key"), value: None, timestamp: Some(FIRST_MS + 1), headers: None };
        self.produce(topic, vec![first], &[]).await?;
        self.produce(topic, vec![second], &[]).await?;
        let read = self.read_all(topic, 1, 2)?;
        let got: Vec<(String, Option<Vec<u8>>)> = match read[0].headers() {
            Some(headers) => headers.iter().map(|one| (one.key.to_string(), one.value.map(<[u8]>::to_vec))).collect(),
            None => vec![],
        };
        let sent = [("a", Some("1")), ("a", Some("2")), ("empty", Some("")), ("none", None)];
        let expected: Vec<_> = sent.iter().map(|(key, text)| (key.to_string(), text.map(|text| text.as_bytes().to_vec()))).collect();
        expect("the headers as sent", got == expected)?;
        let times = (read[0].timestamp().to_millis(), read[1].timestamp().to_millis());
        expect("the timestamps as sent", times == (Some(FIRST_MS), Some(FIRST_MS + 1)))?;
        expect("a tombstone", read[1].payload().is_none())
    }

    async fn groups(&self, topic: &str) -> Outcome {
        self.create(topic, 4).await?;
        self.produce_round(topic, "first", 4).await?;
        let one = self.member(topic)?;
        let mut read = BTreeSet::new();
        until("the first member to read all", || {
            poll(&one, &mut read)?;
            Ok(read.len() == 4)
        })?;
        let two = self.member(topic)?;
        until("two partitions for each of two members", || {
            poll(&one, &mut read)?;
            poll(&two, &mut read)?;
            Ok(assigned(&one) == 2 && assigned(&two) == 2)
        })?;
        drop(two);
        until("all partitions for the one that stays", || {
            poll(&one, &mut read)?;
            Ok(assigned(&one) == 4)
        })?;
        let mut offsets = TopicPartitionList::new();
        for i in 0..4 {
            offsets.add_partition_offset(topic, i, Offset::Offset(1)).map_err(text)?;
        }
        one.commit(&offsets, CommitMode::Sync).map_err(text)?;
        drop(one);
        self.produce_round(topic, "second", 4).await?;
        let restarted = self.member(topic)?;
        let mut after = BTreeSet::new();
        until("what came after the restart", || {
            poll(&restarted, &mut after)?;
            Ok(after.len() == 4)
        })?;
        expect("only what was not committed", after.iter().all(|text| text.starts_with("second")))
    }

    async fn times(&self, topic: &str) -> Outcome {
        self.create(topic, 1).await?;
        for i in 0..3 {
            self.produce(topic, vec![Sent { timestamp: Some(FIRST_MS + 1000 * i), ..value("x") }], &[]).await?;
        }
        let consumer = self.consumer(topic)?;
        let mut wanted = TopicPartitionList::new();
        wanted.add_partition_offset(topic, 0, Offset::Offset(FIRST_MS + 500)).map_err(text)?;
        let found = consumer.offsets_for_times(wanted, PATIENCE).map_err(text)?;
        expect("offset 1", found.elements()[0].offset() == Offset::Offset(1))?;
        expect("begin and end", consumer.fetch_watermarks(topic, 0, PATIENCE).map_err(text)? == (0, 3))
    }

    async fn topic_admin(&self, topic: &str) -> Outcome {
        let (admin, options) = (self.admin()?, AdminOptions::new());
        self.create(topic, 2).await?;
        let resource = ResourceSpecifier::Topic(topic);
        let change = AlterConfig::new(resource).set("retention.ms", "3600000");
        admin.alter_configs(&[change], &options).await.map_err(text)?[0].as_ref().map_err(|error| format!("{error:?}"))?;
        let until_changed = Instant::now();
        loop {
            let described = admin.describe_configs(&[resource], &options).await.map_err(text)?;
            let config = described[0].as_ref().map_err(text)?;
            if config.get("retention.ms").and_then(|entry| entry.value.clone()).as_deref() == Some("3600000") {
                break;
            }
            expect("the changed configuration", until_changed.elapsed() < PATIENCE)?;
        }
        admin.create_partitions(&[NewPartitions::new(topic, 5)], &options).await.map_err(text)?;
        let consumer = self.consumer(topic)?;
        until("five partitions", || Ok(partitions_of(&consumer, topic)? == 5))?;
        admin.delete_topics(&[topic], &options).await.map_err(text)?;
        until("it is gone", || {
            let metadata = consumer.fetch_metadata(None, PATIENCE).map_err(text)?;
            Ok(metadata.topics().iter().all(|one| one.name() != topic))
        })
    }

    async fn group_admin(&self, topic: &str) -> Outcome {
        self.create(topic, 1).await?;
        self.produce_round(topic, "x", 1).await?;
        let (one, mut read) = (self.member(topic)?, BTreeSet::new());
        until("a record", || {
            poll(&one, &mut read)?;
            Ok(read.len() == 1)
        })?;
        let listed = one.fetch_group_list(Some(topic), PATIENCE).map_err(text)?;
        expect("the group with its member", listed.groups().len() == 1 && listed.groups()[0].members().len() == 1)?;
        drop(one);
        let deleted = self.admin()?.delete_groups(&[topic], &AdminOptions::new()).await.map_err(text)?;
        deleted[0].as_ref().map(|_| ()).map_err(|error| format!("{error:?}"))
    }

    fn config(&self) -> ClientConfig {
        let mut config = ClientConfig::new();
        config.set("bootstrap.servers", &self.bootstrap);
        config
    }

    fn admin(&self) -> Result<AdminClient<DefaultClientContext>, String> {
        self.config().create().map_err(text)
    }

    fn consumer(&self, group: &str) -> Result<BaseConsumer, String> {
        let mut config = self.config();
        config.set("group.id", group).set("auto.offset.reset", "earliest").set("enable.auto.commit", "false");
        config.create().map_err(text)
    }

    fn member(&self, topic: &str) -> Result<BaseConsumer, String> {
        let consumer = self.consumer(topic)?;
        consumer.subscribe(&[topic]).map_err(text)?;
        Ok(consumer)
    }

    async fn create(&self, topic: &str, partitions: i32) -> Outcome {
        let news = [NewTopic::new(topic, partitions, TopicReplication::Fixed(3))];
        let created = self.admin()?.create_topics(&news, &AdminOptions::new()).await.map_err(text)?;
        created[0].as_ref().map(|_| ()).map_err(|error| format!("{error:?}"))
    }

    async fn produce(&self, topic: &str, records: Vec<Sent<'_>>, settings: &[(&str, &str)]) -> Outcome {
        let mut config = self.config();
        config.set("acks", "all");
        for (key, value) in settings {
            config.set(*key, *value);
        }
        let producer: FutureProducer = config.create().map_err(text)?;
        for sent in records {
            let mut record = FutureRecord::<str, str>::to(topic);
            record.partition = sent.partition;
            record.key = sent.key;
            record.payload = sent.value;
            record.timestamp = sent.timestamp;
            record.headers = sent.headers;
            producer.send(record, PATIENCE).await.map_err(|(error, _)| error.to_string())?;
        }
        Ok(())
    }

    /// One record to each partition.
    async fn produce_round(&self, topic: &str, name: &str, partitions: i32) -> Outcome {
        for i in 0..partitions {
            let text = format!("{name}-{i}");
            self.produce(topic, vec![Sent { partition: Some(i), ..value(&text) }], &[]).await?;
        }
        Ok(())
    }

    fn read_all(&self, topic: &str, partitions: i32, count: usize) -> Result<Vec<OwnedMessage>, String> {
        let consumer = self.consumer(topic)?;
        let mut all = TopicPartitionList::new();
        for i in 0..partitions {
            all.add_partition_offset(topic, i, Offset::Beginning).map_err(text)?;
        }
        consumer.assign(&all).map_err(text)?;
        let mut read = vec![];
        until("the records", || {
            if let Some(message) = consumer.poll(SHORT) {
                read.push(message.map_err(text)?.detach());
            }
            Ok(read.len() >= count)
        })?;
        Ok(read)
    }
}

fn poll(consumer: &BaseConsumer, read: &mut BTreeSet<String>) -> Outcome {
    if let Some(message) = consumer.poll(SHORT) {
        read.insert(text_of(&message.map_err(text)?.detach()));
    }
    Ok(())
}

fn assigned(consumer: &BaseConsumer) -> usize {
    consumer.assignment().map(|list| list.count()).unwrap_or(0)
}

fn partitions_of(consumer: &BaseConsumer, topic: &str) -> Result<usize, String> {
    Ok(consumer.fetch_metadata(Some(topic), PATIENCE).map_err(text)?.topics()[0].partitions().len())
}

fn text_of(message: &OwnedMessage) -> String {
    String::from_utf8_lossy(message.payload().unwrap_or_default()).into_owned()
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

fn expect(what: &str, is_so: bool) -> Outcome {
    if is_so { Ok(()) } else { Err(format!("expected {what}")) }
}

fn until(what: &str, mut is_done: impl FnMut() -> Result<bool, String>) -> Outcome {
    let deadline = Instant::now() + PATIENCE;
    while !is_done()? {
        if Instant::now() > deadline {
            return Err(format!("waited {} s for {what}", PATIENCE.as_secs()));
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    Ok(())
}
