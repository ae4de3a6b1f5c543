// Services in kafkajs, for barnabas chaos. A rejected promise ends the process.
//
// Usage: node shapes.js SHAPE correct|buggy
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, Partitioners, logLevel } = require('kafkajs')

const [shape, variant] = process.argv.slice(2)
const isBuggy = variant === 'buggy'
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.ERROR })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })

// Sends one record. When kafkajs retries a send of several, it skips the brokers that have responded,
// so it drops the records of a partition whose leadership has moved to one of them.
function send(key, value) {
  return producer.send({ topic: 'invoices', messages: [{ key, value }] })
}

// Copies the orders. The bug is a missing await, so the batch is committed while it is being sent.
async function unawaitedSend() {
  const consumer = kafka.consumer({ groupId: 'shop', maxWaitTimeInMs: 200 })
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({
    eachBatch: async ({ batch }) => {
      const sent = Promise.all(batch.messages.map(({ key, value }) => send(key, value)))
      if (!isBuggy) await sent
    },
  })
}

// Relays the rows of a PostgreSQL table. The bug is to delete them outside a transaction.
async function outbox() {
  const { Client } = require('pg')
  const db = new Client()
  await db.connect()
  for (;;) {
    if (!isBuggy) await db.query('begin')
    const { rows } = await db.query('delete from outbox where id in (select id from outbox for update skip locked) returning id')
    await Promise.all(rows.map(({ id }) => send(id, '{}')))
    if (!isBuggy) await db.query('commit')
    await sleep(100)
  }
}

const shapes = { 'unawaited-send': unawaitedSend, outbox }
producer.connect().then(() => shapes[shape]())
