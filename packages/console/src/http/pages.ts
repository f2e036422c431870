/**
 * Serves the built pages from one directory. Each file is read once, together with its precompressed variants (`app.js.br`,
 * `app.js.gz`).
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { extname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The build's output directory for the pages, next to the compiled server. */
export const pagesDirectory = fileURLToPath(new URL('../../pages', import.meta.url));

interface PageFile {
  readonly type: string;
  readonly etag: string;
  /** The file's contents by content encoding. The key '' holds the uncompressed file. */
  readonly forms: Map<string, Buffer>;
}

const types: ReadonlyMap<string, string> = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.js', 'text/javascript; charset=utf-8'],
  ['.css', 'text/css; charset=utf-8'],
  ['.svg', 'image/svg+xml'],
  ['.png', 'image/png'],
  ['.ico', 'image/x-icon'],
  ['.json', 'application/json; charset=utf-8'],
  ['.webmanifest', 'application/manifest+json'],
  ['.woff2', 'font/woff2'],
  ['.txt', 'text/plain; charset=utf-8'],
]);
const encodings: ReadonlyMap<string, string> = new Map([
  ['.br', 'br'],
  ['.gz', 'gzip'],
]);
const entry = '/index.html';

export class Pages {
  readonly #directory: string;
  #files: ReadonlyMap<string, PageFile> = new Map();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Serves a file, or returns false if it does not exist. Client-side routes such as `/topics/orders` all get index.html. */
  serve(path: string, request: IncomingMessage, response: ServerResponse): boolean {
    // The directory is missing for a moment while the package is reinstalled, so an empty result is not kept.
    if (this.#files.size === 0) this.#files = readFiles(this.#directory);
    const isPage = path === '/' || (extname(path) === '' && (request.headers.accept ?? '').includes('text/html'));
    const filePath = this.#files.has(path) ? path : isPage ? entry : null;
    const file = filePath === null ? undefined : this.#files.get(filePath);
    if (file === undefined) return false;
    // Asset names contain a content hash, so assets can be cached forever.
    const isImmutable = path.startsWith('/assets/');
    response.setHeader('etag', file.etag);
    // The response at some of these paths depends on whether the client accepts HTML.
    response.setHeader('vary', 'accept, accept-encoding');
    response.setHeader('cache-control', isImmutable ? 'public, max-age=31536000, immutable' : 'no-cache');
    if (request.headers['if-none-match'] === file.etag) {
      response.writeHead(304).end();
      return true;
    }
    const { encoding, body } = bestForm(file, request.headers['accept-encoding'] ?? '');
    response.writeHead(200, {
      'content-type': file.type,
      'content-length': body.length,
      ...(encoding !== '' && { 'content-encoding': encoding }),
    });
    response.end(request.method === 'HEAD' ? undefined : body);
    return true;
  }
}

function bestForm({ forms }: PageFile, accepted: string | readonly string[]): { encoding: string; body: Buffer } {
  const acceptedEncodings = String(accepted)
    .split(',')
    .map((word) => word.split(';', 1)[0]?.trim());
  for (const encoding of ['br', 'gzip', '']) {
    const body = forms.get(encoding);
    if (body !== undefined && (encoding === '' || acceptedEncodings.includes(encoding))) return { encoding, body };
  }
  return { encoding: '', body: Buffer.alloc(0) };
}

function readFiles(directory: string): Map<string, PageFile> {
  const files = new Map<string, PageFile>();
  const forms = new Map<string, Map<string, Buffer>>();
  for (const path of pathsIn(directory)) {
    const encoding = encodings.get(extname(path));
    const name = `/${relative(directory, path).split(sep).join('/')}`;
    const plain = encoding === undefined ? name : name.slice(0, -extname(path).length);
    const ofFile = forms.get(plain) ?? new Map<string, Buffer>();
    forms.set(plain, ofFile.set(encoding ?? '', readFileSync(path)));
  }
  for (const [name, ofFile] of forms) {
    const body = ofFile.get('');
    if (body === undefined) continue;
    const etag = `"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`;
    files.set(name, { type: types.get(extname(name)) ?? 'application/octet-stream', etag, forms: ofFile });
  }
  return files;
}

/** Lists the files recursively. Returns an empty list if the pages have not been built. */
function pathsIn(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((one) => {
      const path = join(directory, one.name);
      return one.isDirectory() ? pathsIn(path) : [path];
    });
  } catch {
    return [];
  }
}
