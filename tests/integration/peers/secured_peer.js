// secured_peer.py with kafkajs:  node secured_peer.js LOGIN
const { EventEmitter, once } = require('events')
const fs = require('fs')
const readline = require('readline')
const { Kafka, Partitioners, logLevel } = require('kafkajs')

async function main({ address, name, ca, store, mechanism, user, password }) {
  const own = store && fs.readFileSync(store)
  const kafka = new Kafka({
    brokers: [address],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30000,
    ssl: { ca: fs.readFileSync(ca), cert: own, key: own },
    sasl: mechanism && { mechanism: mechanism.toLowerCase(), username: user, password },
  })
  const admin = kafka.admin()
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  const consumer = kafka.consumer({ groupId: name, maxWaitTimeInMs: 100 })
  const all = [admin, producer, consumer]
  await Promise.all(all.map(each => each.connect()))
  await admin.createTopics({ topics: [{ topic: name, numPartitions: 1, replicationFactor: 1 }] })
  await consumer.subscribe({ topics: [name], fromBeginning: true })
  const records = new EventEmitter()
  await consumer.run({ autoCommit: false, eachMessage: async ({ message }) => records.emit('record', message) })
  for await (const value of readline.createInterface({ input: process.stdin })) {
    const [[record]] = await Promise.all([once(records, 'record'), producer.send({ topic: name, messages: [{ value }] })])
    await consumer.commitOffsets([{ topic: name, partition: 0, offset: String(Number(record.offset) + 1) }])
    console.log(record.value.toString())
  }
  await Promise.all(all.map(each => each.disconnect()))
}

main(JSON.parse(process.argv[2])).catch(error => {
  console.error(error.message)
  process.exit(1)
})
