/**
 * Polls ongoing reassignments for their progress and obstacles.
 */
import { listReassignments, type Cluster, type OngoingReassignment } from '@jackdaw/client';
import { readMovingTopics } from './moving-topics.ts';
import { obstacleOfProducers, obstaclesToMoves, type Obstacle } from './obstacles.ts';
import { heldRates, ProgressMeter, type MoveProgress } from './progress.ts';

export interface MovesSnapshot {
  readonly moves: readonly MoveProgress[];
  readonly obstacles: readonly Obstacle[];
}

export class MovesWatch {
  readonly #cluster: Cluster;
  readonly #meter: ProgressMeter;
  readonly #isSelected: (move: OngoingReassignment) => boolean;

  constructor(cluster: Cluster, isSelected: (move: OngoingReassignment) => boolean) {
    this.#cluster = cluster;
    this.#meter = new ProgressMeter(cluster);
    this.#isSelected = isSelected;
  }

  async poll(): Promise<MovesSnapshot> {
    const { topics, ongoing: all } = await readMovingTopics(this.#cluster);
    const ongoing = all.filter(this.#isSelected);
    if (ongoing.length === 0) {
      // An empty result ends the watch, so check again first: a reassignment whose target just changed is missing from this
      // sample.
      const isOver = !(await listReassignments(this.#cluster)).some(this.#isSelected);
      return isOver ? { moves: [], obstacles: [] } : this.poll();
    }
    const moves = await this.#meter.sample(ongoing);
    const { silent, storage } = this.#meter.reports;
    const waiting = obstaclesToMoves({ ongoing, topics, isDown: (id) => silent.has(id) });
    return { moves, obstacles: [...waiting, ...obstacleOfProducers(heldRates(storage))] };
  }
}
