// A generated Connect client that survives the loss of a node.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, Code, ConnectError, createClient, type Interceptor } from '@connectrpc/connect'
import { createConnectTransport } from '@connectrpc/connect-node'
import { CompletionService } from './gen/godwit/v1/completion_pb.ts'
import { ErrorSchema, Transfer_Status as Status, TransferService } from './gen/godwit/v1/transfer_pb.ts'

/** Returns godwit's stable error code, such as "id.conflict". */
export function codeOf(error: unknown) {
  return ConnectError.from(error).findDetails(ErrorSchema)[0]?.code
}

// An error without godwit's code comes from the network or a proxy, and may have any Connect code.
function isTemporary(error: unknown) {
  const { code } = ConnectError.from(error)
  return codeOf(error) === undefined || code === Code.Unavailable || code === Code.DeadlineExceeded
}

/**
 * Returns clients that retry a call on the next server for up to a minute. Give every transfer and group an ID, so
 * that a retry cannot create it twice. `server` returns the URL that the next call will use.
 */
export function connect(servers: string[], token?: string) {
  let current = 0
  const server = () => servers[current % servers.length] ?? ''
  const failover: Interceptor = (next) => async (request) => {
    if (token) request.header.set('Authorization', `Bearer ${token}`)
    const start = Date.now()
    for (let attempt = 0; ; attempt++) {
      const used = current
      const url = `${server()}/${request.service.typeName}/${request.method.name}`
      if (request.stream) {
        current = used + 1 // a broken stream is reopened on the next server
        return next({ ...request, url })
      }
      try {
        return await next({ ...request, url, signal: AbortSignal.any([request.signal, AbortSignal.timeout(15_000)]) })
      } catch (error) {
        if (request.signal.aborted || !isTemporary(error) || Date.now() - start > 60_000) throw error
        current = used + 1
        await sleep(Math.min(100 * 2 ** attempt, 2000))
        request.header.set('Godwit-Retry-Age', String(Date.now() - start))
      }
    }
  }
  const transport = createConnectTransport({ baseUrl: server(), httpVersion: '1.1', interceptors: [failover] })
  return {
    transfers: createClient(TransferService, transport),
    groups: createClient(CompletionService, transport),
    server,
  }
}

/**
 * Yields each change until all transfers have ended, or the signal is aborted. It reconnects after a temporary error,
 * and every 30 seconds, because a quiet stream looks the same as a dead one.
 */
export async function* watch(client: Client<typeof TransferService>, ids: string[], signal?: AbortSignal) {
  const endStatuses: Status[] = [Status.COMPLETED, Status.FAILED, Status.CANCELED]
  const unfinished = new Set(ids)
  // A request without IDs would watch every transfer in the namespace.
  while (unfinished.size > 0) {
    try {
      for await (const { transfer } of client.watchTransfers({ ids: [...unfinished] }, { signal, timeoutMs: 30_000 })) {
        if (!transfer) continue
        if (endStatuses.includes(transfer.status)) unfinished.delete(transfer.id)
        yield transfer
      }
    } catch (error) {
      if (signal?.aborted || !isTemporary(error)) throw error
      await sleep(500)
    }
  }
}
