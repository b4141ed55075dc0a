// The application of ../__init__.py with KafkaJS.
const fs = require('node:fs')
const readline = require('node:readline')
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, Partitioners, logLevel } = require('kafkajs')

const [bootstrap, name, authority] = process.argv.slice(2)
const connection = {
  brokers: bootstrap.split(','),
  ssl: authority ? { ca: [fs.readFileSync(authority, 'utf8')] } : false,
  connectionTimeout: 10_000, // on a busy machine, a TLS handshake takes longer than the default of one second
  logLevel: logLevel.WARN,
  logCreator: () => ({ namespace, log }) => console.error(namespace, JSON.stringify({ ...log, stack: undefined })),
}

const print = (...words) => process.stdout.write(`${words.join(' ')}\n`)
const describe = error =>
  `${error.type ?? error.name}: ${error.message}`.replaceAll('\n', ' ') + (error.cause ? `: ${describe(error.cause)}` : '')

async function keepRunning(part, run) {
  for (; ; await sleep(1000)) await run().catch(error => print('error', part, describe(error)))
}

// The retries are those of the whole client, because a record also fails if the search for its leader runs out of them.
// authenticationTimeout also limits how long a send() waits for the others that are trying to connect.
const newProducer = more =>
  new Kafka({ ...connection, authenticationTimeout: 120_000, retry: { retries: 120, maxRetryTime: 1000 } }).producer({
    idempotent: true, maxInFlightRequests: 1, allowAutoTopicCreation: false, createPartitioner: Partitioners.DefaultPartitioner, ...more,
  })

// KafkaJS takes back the sequence numbers of a request that has failed, even if the broker has written it. If other records get
// those numbers, the broker acknowledges them as duplicates and drops them. So a partition has one send() at a time, and a failed
// send() ends its producer. A send() has only one partition, because its retries lose track of partitions whose leaders change.
const waiting = new Map() // the values for each "TOPIC PARTITION" that has a send() under way
let current // the producer for the next send()

async function sendWaiting(topic, partition, values) {
  while (values.length > 0) {
    if (!current) {
      const producer = newProducer()
      current = { producer, connected: producer.connect(), sends: 0 }
    }
    const used = current, sent = values.splice(0)
    used.sends++
    try {
      await used.connected
      const [{ baseOffset }] = await used.producer.send({ topic, acks: -1, messages: sent.map(value => ({ partition, value })) })
      sent.forEach((value, index) => print('acked', topic, partition, Number(baseOffset) + index, value))
    } catch (error) {
      for (const value of sent) print('failed', topic, partition, value, describe(error))
      if (used === current) {
        print('error producer', describe(error))
        current = undefined
      }
    }
    if (--used.sends === 0 && used !== current) used.producer.disconnect().catch(console.error)
  }
  waiting.delete(`${topic} ${partition}`)
}

function produce(line) {
  const [topic, partition, value] = line.split(' '), key = `${topic} ${partition}`
  if (waiting.has(key)) return waiting.get(key).push(value)
  waiting.set(key, [value])
  sendWaiting(topic, Number(partition), waiting.get(key))
}

// Calls `work` every second while a consumer runs. Ends at a crash from which the library does not restart by itself.
async function withConsumer(settings, topics, options, work) {
  const consumer = new Kafka(connection).consumer({ ...settings, readUncommitted: false, allowAutoTopicCreation: false })
  const crash = new AbortController()
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || crash.abort(payload.error))
  try {
    await consumer.connect()
    await consumer.subscribe({ topics, fromBeginning: true })
    await consumer.run(options)
    for (; ; await sleep(1000)) {
      crash.signal.throwIfAborted()
      await work()
    }
  } finally {
    console.error('a consumer begins to disconnect') // this can freeze the process, and the drill must be able to tell
    await consumer.disconnect().catch(console.error)
    console.error('a consumer has disconnected')
  }
}

function consume() {
  const eachMessage = async ({ topic, partition, message }) => print('read', topic, partition, message.offset, message.value)
  return withConsumer({ groupId: name }, ['wide', `copy-${name}`], { eachMessage }, () => {})
}

async function copy() {
  const id = `${name}-copy`, topic = `copy-${name}`, producer = newProducer({ transactionalId: id })
  // KafkaJS cannot ask for stable offsets, so after a rebalance even records that were just committed can arrive again.
  const next = new Map()
  let arrived = new Map(), count = 0
  const eachMessage = async ({ partition, message: { offset, value } }) => {
    if (Number(offset) < (next.get(partition) ?? 0)) return
    next.set(partition, Number(offset) + 1)
    if (!arrived.has(partition)) arrived.set(partition, [])
    arrived.get(partition).push({ partition, value })
  }
  const commitArrived = async () => {
    if (arrived.size === 0) return
    const batch = arrived, partitions = [...batch.keys()].map(partition => ({ partition, offset: `${next.get(partition)}` }))
    arrived = new Map()
    if (++count % 5 === 0) {
      const doomed = await producer.transaction()
      await doomed.send({ topic, messages: [{ partition: partitions[0].partition, value: 'aborted' }] })
      await doomed.abort()
      print('aborted')
    }
    const transaction = await producer.transaction()
    for (const messages of batch.values()) await transaction.send({ topic, messages })
    await transaction.sendOffsets({ consumerGroupId: id, topics: [{ topic: 'ledger', partitions }] })
    await transaction.commit()
  }
  try {
    await producer.connect()
    await (await producer.transaction()).abort() // only the first transaction() settles what an earlier producer left open
    // disconnect() does not stop a consumer that the library is restarting. It would stay in the group and keep partitions.
    const retry = { restartOnFailure: async () => false }
    await withConsumer({ groupId: id, retry }, ['ledger'], { autoCommit: false, eachMessage }, commitArrived)
  } finally {
    await producer.disconnect().catch(console.error)
  }
}

keepRunning('consumer', consume)
keepRunning('copy', copy)
readline.createInterface({ input: process.stdin }).on('line', produce).on('close', () => process.exit(0))
