/** Runs the `Fs` conformance suite on the real disk. */
import { NodeFs } from '../../src/disk/node-fs.ts';
import { fsConformance } from './fs-conformance.ts';
import { temporaryDirectory } from '../support.ts';

fsConformance('NodeFs', () => ({ fs: new NodeFs(), root: temporaryDirectory() }));
