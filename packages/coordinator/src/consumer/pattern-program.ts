/**
 * Runs a compiled RE2 program in a way that can be interrupted after any character.
 *
 * RE2JS parses and compiles the pattern, but its own matchers run to the end, which can take half a second for one topic name,
 * and they cache megabytes of states. This one tracks the set of instructions that the text so far can reach (Thompson's
 * algorithm), so a character costs at most one visit to each instruction.
 */
import { assert } from '@jackdaw/base';
import { RE2Set } from 're2js';

/** The work that a caller allows. A step is a visit to one instruction. */
export interface StepBudget {
  steps: number;
}

/** Continues a match. Returns whether the whole text matches, or null if the budget ran out first. */
export type PendingMatch = (budget: StepBudget) => boolean | null;

/** The part of RE2JS's `Inst` that is used here. A test compares the results of the two matchers. */
interface Instruction {
  readonly op: number;
  readonly out: number;
  readonly arg: number;
  readonly runes: Int32Array | readonly number[];
  matchRune(codePoint: number): boolean;
}

const ops = { fork: 1, capture: 3, assertion: 4, match: 6, skip: 7, firstCharacter: 8, lastCharacter: 11 };
const assertions = { lineStart: 1, lineEnd: 2, textStart: 4, textEnd: 8, wordBoundary: 16, noWordBoundary: 32 };
const noCharacter = -1;
const newline = 10;
/**
 * Equal character classes are stored only once. Classes with up to this many runes are compared by content. Larger ones are
 * compared by array identity, which detects only the repetitions of a single class in the pattern.
 */
const maxComparedRunes = 8;
const bytesPerInstruction = 25;
const bytesPerClass = 300;
const bytesPerRune = 8;

export class PatternProgram {
  readonly #start: number;
  readonly #ops: Uint8Array;
  readonly #next: Int32Array;
  /** A fork's second branch, an assertion's conditions, or a character's index in `#classes`. */
  readonly #args: Int32Array;
  readonly #classes: Instruction[] = [];
  /**
   * For each instruction, the value of `#mark` when it was last visited. `#mark` increases with each character, so equality means
   * that the instruction has already been visited for the current character.
   */
  readonly #marks: Float64Array;
  #mark = 0;

  /** Throws an `RE2JSSyntaxException` if the pattern is invalid. */
  constructor(text: string) {
    // Compile through an `RE2Set` instead of `RE2JS.compile`, whose optimizations can take a second even for a short pattern.
    const set = new RE2Set(RE2Set.ANCHOR_BOTH);
    set.add(text);
    set.compile();
    const instructions = set.prog.inst as readonly Instruction[];
    this.#start = set.prog.start;
    this.#ops = new Uint8Array(instructions.length);
    this.#next = new Int32Array(instructions.length);
    this.#args = new Int32Array(instructions.length);
    this.#marks = new Float64Array(instructions.length);
    const indexes = new Map<unknown, number>();
    for (const [at, instruction] of instructions.entries()) {
      const { op, out, arg, runes } = instruction;
      assert(op <= ops.lastCharacter, 'lookbehinds are not enabled');
      this.#ops[at] = op;
      this.#next[at] = out;
      this.#args[at] = arg;
      if (op < ops.firstCharacter) continue;
      const key = runes.length > maxComparedRunes ? runes : runes.length === 1 ? 2 * (runes[0] as number) + arg : runes.join();
      if (!indexes.has(key)) indexes.set(key, this.#classes.push(instruction) - 1);
      this.#args[at] = indexes.get(key) as number;
    }
  }

  /** Estimated memory, including one match in progress. */
  get sizeBytes(): number {
    const classBytes = this.#classes.reduce((sum, { runes }) => sum + bytesPerClass + bytesPerRune * runes.length, 0);
    return bytesPerInstruction * this.#ops.length + classBytes;
  }

  /** Starts to match `text`. Several matches may be in progress at once. */
  match(text: string): PendingMatch {
    let reached = [this.#start];
    let previous = noCharacter;
    let position = 0;
    return (budget) => {
      while (budget.steps > 0) {
        const character = text.codePointAt(position) ?? noCharacter;
        reached = this.#read(reached, character, assertionsBetween(previous, character), budget);
        if (character === noCharacter || reached.length === 0) return reached.length > 0;
        previous = character;
        position += character > 0xffff ? 2 : 1;
      }
      return null;
    };
  }

  /**
   * Consumes one character: runs the instructions in `pending`, which is emptied, and returns those to run for the next
   * character. At the end of the text, it returns the match instructions that were reached. `holding` has a bit for each
   * assertion that is true at this position.
   */
  #read(pending: number[], character: number, holding: number, budget: StepBudget): number[] {
    const mark = ++this.#mark;
    const reached: number[] = [];
    let steps = 0;
    for (let at = pending.pop(); at !== undefined; at = pending.pop()) {
      steps++;
      if (this.#marks[at] === mark) continue;
      this.#marks[at] = mark;
      const op = this.#ops[at] as number;
      const next = this.#next[at] as number;
      const arg = this.#args[at] as number;
      if (op >= ops.firstCharacter) {
        if (character !== noCharacter && (this.#classes[arg] as Instruction).matchRune(character)) reached.push(next);
      } else if (op === ops.fork) pending.push(next, arg);
      else if (op === ops.match) {
        if (character === noCharacter) reached.push(at);
      } else if (op === ops.capture || op === ops.skip || (op === ops.assertion && (arg & ~holding) === 0)) pending.push(next);
    }
    budget.steps -= steps;
    return reached;
  }
}

function assertionsBetween(before: number, after: number): number {
  let holding = isWordCharacter(before) === isWordCharacter(after) ? assertions.noWordBoundary : assertions.wordBoundary;
  if (before === noCharacter) holding |= assertions.textStart;
  if (before === noCharacter || before === newline) holding |= assertions.lineStart;
  if (after === noCharacter) holding |= assertions.textEnd;
  if (after === noCharacter || after === newline) holding |= assertions.lineEnd;
  return holding;
}

/** ASCII letters, digits and the underscore. */
function isWordCharacter(code: number): boolean {
  return (code >= 0x61 && code <= 0x7a) || (code >= 0x41 && code <= 0x5a) || (code >= 0x30 && code <= 0x39) || code === 0x5f;
}
