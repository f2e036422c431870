/** Broker configs for the object store that holds tiered data and backups (docs/operate/object-storage.md). */

import { readKeyTable } from './key-table.ts';

const store = `
jackdaw.store.url string null - ro medium
  Location of the object store: s3://BUCKET/PREFIX, or a directory that all brokers share. It must be the same on every node.
jackdaw.store.region string null - ro medium
  Region of the bucket. Defaults to AWS_REGION or AWS_DEFAULT_REGION, and to us-east-1 if an endpoint is set.
jackdaw.store.endpoint string null - ro medium
  URL of an S3-compatible server. Defaults to AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, and otherwise to Amazon S3.
jackdaw.store.path.style boolean null - ro low
  Whether requests name the bucket in the path instead of the host name. Defaults to true if an endpoint is set or the bucket's
  name contains a dot.
jackdaw.store.access.key.id password null - ro medium
  Access key id for the bucket. If unset, the credentials come from the AWS environment variables.
jackdaw.store.secret.access.key password null - ro medium
  Secret access key for the bucket.
jackdaw.store.session.token password null - ro low
  Session token, if the access key is temporary.
jackdaw.store.instance.metadata.url string null - ro low
  Set to http://169.254.169.254 to use the role of the EC2 instance. If unset, the instance metadata service is never contacted.
`;

/** The keys of Aiven's tiered storage plug-in for Kafka. */
const aliases = `
rsm.config.storage.s3.bucket.name string null - ro low
  Alias of the bucket in jackdaw.store.url.
rsm.config.key.prefix string null - ro low
  Alias of the prefix in jackdaw.store.url.
rsm.config.storage.s3.region string null - ro low
  Alias of jackdaw.store.region.
rsm.config.storage.s3.endpoint.url string null - ro low
  Alias of jackdaw.store.endpoint.
rsm.config.storage.s3.path.style.access.enabled boolean null - ro low
  Alias of jackdaw.store.path.style.
rsm.config.storage.aws.access.key.id password null - ro low
  Alias of jackdaw.store.access.key.id.
rsm.config.storage.aws.secret.access.key password null - ro low
  Alias of jackdaw.store.secret.access.key.
rsm.config.storage.aws.session.token password null - ro low
  Alias of jackdaw.store.session.token.
rsm.config.upload.rate.limit.bytes.per.second long null >=1 ro low
  Alias of remote.log.manager.copy.max.bytes.per.second.
`;

/** The object store configs. Kafka does not have them, so DescribeConfigs lists them only if they are set. */
export const storeBrokerKeys = readKeyTable([store, aliases], { status: 'honoured', isDynamicOnly: true });
