// Runs the example against three nodes. deploy/local.sh starts them, with the program in $GODWIT.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { test, type TestContext } from 'node:test'
import { createClient } from '@connectrpc/connect'
import { createConnectTransport } from '@connectrpc/connect-node'
import { Webhook } from 'standardwebhooks'
import { ClusterService } from '../gen/godwit/v1/cluster_pb.ts'

const home = mkdtempSync(`${tmpdir()}/godwit-typescript-`)
const port = Number(process.env.PORT ?? 27500)
const node = (n: number) => `http://127.0.0.1:${String(port + n)}`

function cluster(...args: string[]) {
  execFileSync('../../deploy/local.sh', args, { env: { ...process.env, GODWIT_LOCAL: home, PORT: String(port) } })
}

await test('the example', { timeout: 300_000 }, async (t) => {
  t.after(() => {
    cluster('clean')
  })
  cluster('up')
  await t.test(rejectsFileSource)
  await t.test(reportsRejectedTransfer)
  await t.test(reportsFailedDownload)
  await t.test(survivesKilledNode)
})

async function serve(t: TestContext, listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  t.after(() => {
    server.close().closeAllConnections()
  })
  await once(server, 'listening')
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`
}

// start runs the example.
function start(t: TestContext, servers: string[], ...args: string[]) {
  const child = spawn(process.execPath, ['main.ts', ...args], {
    env: { ...process.env, GODWIT_SERVER: servers.join(','), GODWIT_TOKEN: '' },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.after(() => child.kill())
  const exitCode = once(child, 'close').then(() => child.exitCode)
  return { lines: createInterface(child.stdout)[Symbol.asyncIterator](), exitCode }
}

// contentOf returns 1 MiB that is different for each name.
function contentOf(name: string) {
  return createHash('shake256', { outputLength: 1 << 20 }).update(name).digest()
}

async function rejectsFileSource(t: TestContext) {
  const { exitCode } = start(t, [node(1)], `file://${home}/files/copy/`, `file://${home}/files/private`)
  assert.equal(await exitCode, 2)
}

async function reportsRejectedTransfer(t: TestContext) {
  const source = await serve(t, (_, response) => response.end('content'))
  const { exitCode } = start(t, [node(1)], `file://${home}/outside-the-file-root/`, `${source}/a.bin`)
  assert.equal(await exitCode, 1)
}

async function reportsFailedDownload(t: TestContext) {
  const source = await serve(t, (_, response) => response.writeHead(404).end())
  const { exitCode, lines } = start(t, [node(1)], `file://${home}/files/failed/`, `${source}/missing.bin`)
  const output = []
  for await (const line of lines) output.push(line)
  assert.match(output.at(-1) ?? '', /^event .*"failed":1/)
  assert.equal(await exitCode, 1)
}

async function survivesKilledNode(t: TestContext) {
  const names = ['media.mp3?id=1', 'media.mp3?id=2', 'media.mp3?id=3']
  let killed = false
  const source = await serve(t, (request, response) => {
    const content = contentOf(request.url?.slice(1) ?? '')
    response.setHeader('Content-Length', content.length)
    if (killed) response.end(content)
    else response.write(content.subarray(0, content.length / 2))
  })
  let brokenCalls = 0
  const broken = await serve(t, (request) => {
    brokenCalls++
    request.destroy()
  })

  // The first call fails over to n1, which then runs all downloads and serves the watch.
  const admin = createClient(ClusterService, createConnectTransport({ baseUrl: node(1), httpVersion: '1.1' }))
  for (const name of ['n2', 'n3']) await admin.cordonNode({ name })
  const urls = names.map((name) => `${source}/${name}`)
  const { exitCode, lines } = start(t, [broken, node(1), node(2), node(3)], `file://${home}/files/in/`, ...urls)

  const links = []
  const events = []
  const running = new Set<string>()
  for await (const line of lines) {
    const [kind, value = '', ...rest] = line.split(' ')
    if (kind === 'webhook') await assertRejectsWrongSignature(value)
    if (kind === 'link') links.push(value)
    if (kind === 'event') events.push({ type: value, group: rest[0], members: JSON.parse(rest[1] ?? '') as unknown })
    if (kind === 'RUNNING' && Number(rest[0]) > 0) running.add(value)
    if (running.size === names.length && !killed) {
      for (const name of ['n2', 'n3']) await admin.uncordonNode({ name })
      cluster('kill', 'n1')
      killed = true
    }
  }

  assert.equal(await exitCode, 0)
  assert.ok(killed && brokenCalls > 0, 'a fault was not injected')
  const group = [...running][0]?.replace(/-\d+$/, '')
  const members = { total: 3, completed: 3, failed: 0, canceled: 0, waitingOn: [] }
  assert.deepEqual(events, [{ type: 'godwit.completion_group.finished', group, members }])
  assert.equal(links.length, names.length)
  for (const [index, name] of names.entries()) {
    const folder = `${home}/files/in/${group ?? ''}/${String(index)}`
    assert.deepEqual(readdirSync(folder).filter((name) => !name.startsWith('.')), ['media.mp3'])
    assert.ok(readFileSync(`${folder}/media.mp3`).equals(contentOf(name)), `${name} has the wrong content`)
    await assertLinkServes(links.find((link) => link.includes(`${group ?? ''}-${String(index)}`)), name)
  }
}

async function assertLinkServes(link: string | undefined, name: string) {
  assert.ok(link, `${name} has no link`)
  const response = await fetch(link)
  assert.ok(Buffer.from(await response.arrayBuffer()).equals(contentOf(name)), `${link} has the wrong content`)
}

async function assertRejectsWrongSignature(url: string) {
  const now = new Date()
  const headers = {
    'webhook-id': 'other',
    'webhook-timestamp': String(Math.floor(now.getTime() / 1000)),
    'webhook-signature': new Webhook(btoa('the secret of another group')).sign('other', now, '{}'),
  }
  const response = await fetch(url, { method: 'POST', headers, body: '{}' })
  assert.equal(response.status, 400)
}
