// Converts between bytes, base64 and text, and displays and saves bytes.

import {h} from '../core/dom.js';
import {plain, size} from '../core/format.js';
import {quiet} from '../core/widgets.js';

/** The number of bytes of a file or a value that are shown as text. */
export const TEXT_BYTES_MAX = 256 << 10;
const HEX_BYTES_MAX = 4096;
const HEX_ROW_BYTES = 16;

/** @param {string} base64 */
export function fromBase64(base64) {
  const characters = atob(base64);
  const bytes = new Uint8Array(characters.length);
  for (let i = 0; i < bytes.length; ++i) bytes[i] = characters.charCodeAt(i);
  return bytes;
}

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/**
 * Returns the text that `bytes` encode, or null if they are not UTF-8.
 * @param {Uint8Array} bytes
 * @param {boolean} truncated Whether the last character may be incomplete.
 */
export function decodeUtf8(bytes, truncated = false) {
  try {
    return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true})
        .decode(bytes, {stream: truncated});
  } catch (notText) {
    return null;
  }
}

/** @param {number} value */
export function hex(value, digits = 2) {
  return value.toString(16).padStart(digits, '0');
}

/** @param {Uint8Array} bytes */
function hexDump(bytes) {
  const rows = [];
  for (let offset = 0; offset < bytes.length; offset += HEX_ROW_BYTES) {
    const row = [...bytes.subarray(offset, offset + HEX_ROW_BYTES)];
    const codes = row.map((byte) => hex(byte)).join(' ');
    const text = String.fromCharCode(...row).replace(/[^ -~]/g, '.');
    rows.push(`${hex(offset, 4)}  ${codes.padEnd(3 * HEX_ROW_BYTES)} ${text}`);
  }
  return rows.join('\n');
}

/**
 * Returns a view of a file or a value, as text or as a hex dump.
 * @param {Uint8Array} bytes The content or its beginning.
 * @param {number} total The size of the whole content.
 */
export function preview(bytes, total = bytes.length) {
  if (total === 0) return quiet('The content is empty.');
  const head = bytes.subarray(0, TEXT_BYTES_MAX);
  const text = head.includes(0) ? null : decodeUtf8(head, head.length < total);
  const shown = text === null ? head.subarray(0, HEX_BYTES_MAX) : head;
  return h(
      'div', {},
      h('pre', {class: text === null ? 'preview hex' : 'preview', tabindex: 0},
        text === null ? hexDump(shown) : plain(text.replaceAll('\r\n', '\n'))),
      shown.length < total &&
          quiet(`Showing the first ${size(shown.length)} of ${size(total)}.`));
}

/**
 * Offers `parts` as a download. The type keeps the browser from rendering it.
 * @param {string} name
 * @param {BlobPart[]} parts
 */
export function saveAs(name, parts) {
  const url =
      URL.createObjectURL(new Blob(parts, {type: 'application/octet-stream'}));
  h('a', {href: url, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}
