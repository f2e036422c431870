/**
 * Parses TypeScript files with the compiler, and collects the syntax that the style tests need and the linter has no rule for.
 */
import {
  SyntaxKind,
  isArrayLiteralExpression,
  isExpressionWithTypeArguments,
  isHeritageClause,
  isInterfaceDeclaration,
  isJsxSpreadAttribute,
  isNewExpression,
  isObjectLiteralExpression,
  isParenthesizedExpression,
  isSpreadAssignment,
  isSpreadElement,
  isStringLiteral,
  type Node,
  type SourceFile as Tree,
} from 'typescript/ast';
import { API } from 'typescript/sync';
import type { SourceFile } from './source-tree.ts';

export interface ParsedFile extends SourceFile {
  /** Static imports, dynamic imports and re-exports, including those of types. */
  readonly imports: readonly Import[];
  /** The values of the string literals. */
  readonly strings: readonly string[];
  /** The expression after `extends` in each class that has one. */
  readonly baseClasses: readonly { readonly name: string; readonly line: number }[];
  /** The lines with `new Date`. */
  readonly newDateLines: readonly number[];
  /** The lines on which an object or array literal is spread. */
  readonly literalSpreadLines: readonly number[];
}

export interface Import {
  readonly specifier: string;
  readonly line: number;
  /** True for `import type` and `export type`, which load no code. */
  readonly isTypeOnly: boolean;
}

/** Parses all files in one compiler process. Imports are not resolved, and nothing is type-checked. */
export function parse(files: readonly SourceFile[]): ParsedFile[] {
  const api = new API();
  try {
    return files.map((file) => collectSyntax(file, api.createSourceFile(file.path, file.text).sourceFile));
  } finally {
    api.close();
  }
}

function collectSyntax(file: SourceFile, tree: Tree): ParsedFile {
  const lineOf = (node: Node): number => tree.getLineAndCharacterOfPosition(node.getStart(tree)).line + 1;
  const strings: string[] = [];
  const baseClasses: { name: string; line: number }[] = [];
  const newDateLines: number[] = [];
  const literalSpreadLines: number[] = [];
  const visit = (node: Node): void => {
    if (isStringLiteral(node)) strings.push(node.text);
    if ((isSpreadElement(node) || isSpreadAssignment(node) || isJsxSpreadAttribute(node)) && isLiteral(node.expression)) {
      literalSpreadLines.push(lineOf(node));
    }
    if (isNewExpression(node) && node.expression.getText(tree) === 'Date') newDateLines.push(lineOf(node));
    if (isHeritageClause(node) && node.token === SyntaxKind.ExtendsKeyword && !isInterfaceDeclaration(node.parent)) {
      for (const { expression } of node.types.filter(isExpressionWithTypeArguments))
        baseClasses.push({ name: expression.getText(tree), line: lineOf(node) });
    }
    node.forEachChild(visit);
  };
  visit(tree);
  const imports = tree.imports.filter(isStringLiteral).map((node) => ({
    specifier: node.text,
    line: lineOf(node),
    isTypeOnly: /^(import|export) type\b/.test(node.parent.getText(tree)),
  }));
  return { ...file, imports, strings, baseClasses, newDateLines, literalSpreadLines };
}

function isLiteral(node: Node): boolean {
  if (isParenthesizedExpression(node)) return isLiteral(node.expression);
  return isObjectLiteralExpression(node) || isArrayLiteralExpression(node);
}
