/** The parts of the broker that the HTTP gateway and the schema registry API need. */
import type { BrokerFeatures, BrokerServices } from '../../api/dispatch/broker-services.ts';

export interface WebBroker extends Pick<
  BrokerServices,
  | 'nodeId'
  | 'config'
  | 'image'
  | 'controllerId'
  | 'clusterId'
  | 'codecs'
  | 'credentials'
  | 'access'
  | 'patterns'
  | 'limits'
  | 'topicConfigs'
> {
  readonly features: Pick<BrokerFeatures, 'registry' | 'usage'>;
}
