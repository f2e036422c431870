/** The interface through which the broker drives a coordinator. */
import type { Partition } from '../replica/partition.ts';

export interface Coordinator {
  /** Called when this broker's role changes for any partition. */
  onRole(partition: Partition): void;
  close(): void;
}
