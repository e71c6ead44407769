// Streaming calls of the API, in the Connect protocol: each message is preceded by one byte of
// flags and four bytes of length.

import { Failure, chunks, connectionLost, detailOf, send, whileResponding } from './api.js';

const prefixSize = 5;
const endOfStream = 2; // the flag of the last message, which holds the error if there is one

const lengthOf = (frame) => new DataView(frame.buffer, frame.byteOffset).getUint32(1);

function concat(a, b) {
  const both = new Uint8Array(a.length + b.length);
  both.set(a);
  both.set(b, a.length);
  return both;
}

// stream yields the responses to one request.
export async function* stream(method, request, signal) {
  const json = new TextEncoder().encode(JSON.stringify(request));
  const body = concat(new Uint8Array(prefixSize), json);
  new DataView(body.buffer).setUint32(1, json.length);
  const response = await send(`godwit.v1.${method}`, { method: 'POST', type: 'application/connect+json', body, signal });
  let buffer = new Uint8Array();
  for await (const chunk of chunks(response.body, signal, whileResponding)) {
    buffer = concat(buffer, chunk);
    while (buffer.length >= prefixSize && buffer.length >= prefixSize + lengthOf(buffer)) {
      const end = prefixSize + lengthOf(buffer);
      const message = JSON.parse(new TextDecoder().decode(buffer.subarray(prefixSize, end)));
      if (buffer[0] & endOfStream) {
        if (message.error) throw new Failure(message.error.code === 'unavailable' ? 503 : 400, detailOf(message.error));
        return;
      }
      yield message;
      buffer = buffer.subarray(end);
    }
  }
  throw connectionLost();
}
