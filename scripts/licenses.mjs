// Collects the licenses of the bundled third-party packages, which must be distributed with their code.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const separator = `\n${'-'.repeat(80)}\n\n`;

/** The README of @bokuweb/zstd-wasm names these two licenses, but the package has the text of neither. */
const zstdWasmLicenses = `The TypeScript code, by bokuweb, is under the MIT License:

Permission is hereby granted, free of charge, to any person obtaining a copy of this software and associated documentation files
(the "Software"), to deal in the Software without restriction, including without limitation the rights to use, copy, modify,
merge, publish, distribute, sublicense, and/or sell copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES
OF MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE
LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN
CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.

The WebAssembly binary contains Zstandard, which is under the BSD License:

Copyright (c) 2016-2022, Meta Platforms, Inc. and affiliates. All rights reserved.

Redistribution and use in source and binary forms, with or without modification, are permitted provided that the following
conditions are met:

 * Redistributions of source code must retain the above copyright notice, this list of conditions and the following disclaimer.

 * Redistributions in binary form must reproduce the above copyright notice, this list of conditions and the following disclaimer
   in the documentation and/or other materials provided with the distribution.

 * Neither the name Facebook nor the names of its contributors may be used to endorse or promote products derived from this
   software without specific prior written permission.

THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS "AS IS" AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT
NOT LIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR A PARTICULAR PURPOSE ARE DISCLAIMED. IN NO EVENT SHALL
THE COPYRIGHT HOLDER OR CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL, SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES
(INCLUDING, BUT NOT LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR SERVICES; LOSS OF USE, DATA, OR PROFITS; OR BUSINESS
INTERRUPTION) HOWEVER CAUSED AND ON ANY THEORY OF LIABILITY, WHETHER IN CONTRACT, STRICT LIABILITY, OR TORT (INCLUDING NEGLIGENCE
OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.`;

/**
 * Returns the license texts of the packages that contain the bundled files `inputs`, in alphabetical order. LevelDB and snappy
 * are included because they are linked into classic-level's binaries.
 * @param {string[]} inputs
 */
export function licensesOf(inputs, { hasProtoFiles = true } = {}) {
  const directories = new Set(
    inputs.flatMap((path) => /^(?:.*[/\\])?node_modules[/\\](?:@[^/\\]+[/\\])?[^/\\]+/.exec(path)?.[0] ?? []),
  );
  const texts = [...directories].map((directory) => {
    const { name, version, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    const files = readdirSync(directory).filter((one) => /^licen[cs]e/i.test(one));
    const more = name === 'classic-level' ? ['deps/leveldb/leveldb-1.20/LICENSE', 'deps/snappy/snappy/COPYING'] : [];
    const texts = [...files.slice(0, 1), ...more].map((file) => readFileSync(join(directory, file), 'utf8').trim());
    if (name === '@bokuweb/zstd-wasm') texts.push(zstdWasmLicenses);
    return `${name} ${version}\n\n${texts.length === 0 ? `License: ${license}` : texts.join('\n\n')}\n`;
  });
  const protoFiles = hasProtoFiles ? [readFileSync(new URL('../packages/schemas/NOTICE', import.meta.url), 'utf8')] : [];
  return ['This file holds code of the following packages.\n', ...texts.toSorted(), ...protoFiles].join(separator);
}

/**
 * Returns the packages in the output of {@link licensesOf}, as `name@version`.
 * @param {string} licenses
 */
export function packagesIn(licenses) {
  return licenses.split(separator).flatMap((section) => /^(\S+) (\d\S*)\n\n/.exec(section)?.slice(1).join('@') ?? []);
}
