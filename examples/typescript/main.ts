// Downloads URLs into subfolders as one completion group, and prints a signed link for each file.
import { randomBytes, randomUUID } from 'node:crypto'
import { Transfer_Status as Status, Transfer_StatusSchema, Webhook_Format as Format } from './gen/godwit/v1/transfer_pb.ts'
import { connect, watch } from './godwit.ts'
import { receiveEvent } from './webhook.ts'

const [folder, ...urls] = process.argv.slice(2)
// godwit also reads file:// and s3:// URLs, with the service's permissions. Do not accept those from your users.
if (!folder?.endsWith('/') || urls.length === 0 || !urls.every((url) => /^https?:\/\//i.test(url))) {
  console.error('usage: npm start FOLDER_URL/ HTTP_URL...')
  process.exit(2)
}

const { GODWIT_SERVER = 'http://127.0.0.1:7480', GODWIT_TOKEN } = process.env
const { transfers, groups, server } = connect(GODWIT_SERVER.split(','), GODWIT_TOKEN)
const secret = `whsec_${randomBytes(32).toString('base64')}`
const receiver = await receiveEvent(secret)
console.log('webhook', receiver.url)

// An application that stores the ID first can repeat these three calls after a crash.
const id = randomUUID()
const webhook = { url: receiver.url, secret, format: Format.JSON, summary: true }
await groups.createCompletionGroup({ completionGroup: { id, webhook } })
const { results } = await transfers.createTransfers({
  transfers: urls.map((url, index) => ({
    id: `${id}-${String(index)}`,
    completionGroup: id,
    source: { url },
    // Different URLs often end in the same name, so each transfer gets its own folder.
    destination: { url: `${folder}${id}/${String(index)}/` },
  })),
})
await groups.enableCompletionGroup({ id })

// CreateTransfers succeeds even if it rejects some of the transfers.
for (const [index, { error }] of results.entries()) {
  if (error) console.error('rejected', urls[index], error.code, error.message)
}

let completed = 0
const ids = results.flatMap(({ transfer }) => transfer?.id ?? [])
for await (const { id, status, progress, error } of watch(transfers, ids)) {
  console.log(Transfer_StatusSchema.value[status]?.name, id, String(progress?.bytesInFlight ?? 0), error?.code ?? '')
  if (status === Status.COMPLETED) {
    const { path } = await transfers.linkContent({ id, ttl: { seconds: 3600n } })
    console.log('link', server() + path)
    completed++
  }
}

const event = await receiver.event
console.log('event', event.type, event.subject, JSON.stringify(event.data.members))
process.exitCode = completed === urls.length ? 0 : 1
