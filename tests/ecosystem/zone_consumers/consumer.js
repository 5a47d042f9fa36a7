// Reads a topic from its beginning with KafkaJS, until it is killed:  node consumer.js ADDRESS TOPIC
// Prints "record PARTITION OFFSET VALUE" for every record. It finds the library through NODE_PATH.
const { Kafka, logLevel } = require('kafkajs')

const [address, topic] = process.argv.slice(2)

async function main() {
  const consumer = new Kafka({ brokers: [address], logLevel: logLevel.ERROR }).consumer({ groupId: topic })
  // KafkaJS reads only in a group. If the coordinator fails, it joins again and would repeat the uncommitted records.
  const positions = new Map()
  consumer.on(consumer.events.GROUP_JOIN, () => {
    positions.forEach((offset, partition) => consumer.seek({ topic, partition, offset }))
  })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    eachMessage: async ({ partition, message }) => {
      console.log(`record ${partition} ${message.offset} ${message.value}`)
      positions.set(partition, String(Number(message.offset) + 1))
    },
  })
}

main().catch(error => {
  console.error(error.message)
  process.exit(1)
})
