// Services in kafkajs, for barnabas chaos. A rejected promise ends the process.
//
// Usage: node shapes.js SHAPE correct|buggy
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, Partitioners, logLevel } = require('kafkajs')

const [shape, variant] = process.argv.slice(2)
const isBuggy = variant === 'buggy'
const kafka = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','), logLevel: logLevel.ERROR })
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })

// Copies the orders. The bug is a missing await, so the batch is committed while it is being sent.
async function unawaitedSend() {
  const consumer = kafka.consumer({ groupId: 'shop', maxWaitTimeInMs: 200 })
  consumer.on(consumer.events.CRASH, () => process.exit(1))
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({
    eachBatch: async ({ batch }) => {
      const sent = producer.send({ topic: 'invoices', messages: batch.messages.map(({ key, value }) => ({ key, value })) })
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
    if (rows.length > 0) {
      await producer.send({ topic: 'invoices', messages: rows.map(({ id }) => ({ key: id, value: '{}' })) })
    }
    if (!isBuggy) await db.query('commit')
    await sleep(100)
  }
}

const shapes = { 'unawaited-send': unawaitedSend, outbox }
producer.connect().then(() => shapes[shape]())
