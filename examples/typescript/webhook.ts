// A receiver for the event of a completion group.
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { Webhook } from 'standardwebhooks'
import type { components } from './gen/openapi.ts'

type GroupEvent = components['schemas']['GroupFinishedEvent']

/**
 * Listens on loopback until an event with a valid signature arrives. A real application has a fixed HTTPS URL, stores
 * the event before it responds, and ignores an event whose ID it has already seen.
 */
export async function receiveEvent(secret: string) {
  const server = createServer().listen(0, '127.0.0.1')
  const event = new Promise<GroupEvent>((resolve) => {
    server.on('request', (request, response) => {
      buffer(request)
        .then((body) => {
          // The signature covers the exact bytes, so do not parse the body first.
          resolve(new Webhook(secret).verify(body, request.headers as Record<string, string>) as GroupEvent)
          response.writeHead(204, { Connection: 'close' }).end(() => server.close())
        })
        .catch(() => response.writeHead(400).end())
    })
  })
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return { url: `http://127.0.0.1:${String(port)}/`, event }
}
