// kafkajs as a member of a group:  node kafkajs_member.js ADDRESS TOPIC COUNT GROUP   > a value a line
// It finds the library through NODE_PATH.
const { Kafka, logLevel } = require('kafkajs')

const [address, topic, count, groupId] = process.argv.slice(2)

async function main() {
  const consumer = new Kafka({ brokers: address.split(','), logLevel: logLevel.ERROR }).consumer({ groupId, sessionTimeout: 6000, heartbeatInterval: 1000 })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  let left = Number(count)
  const done = new Promise(resolve => {
    consumer.run({
      autoCommit: false,
      eachMessage: async ({ partition, message }) => {
        if (left === 0) return
        console.log(message.value.toString())
        await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }]).catch(error => {
          // kafkajs would stop for good. Its next heartbeat joins the group again.
          if (!error.message.includes('generation id is not valid')) throw error
        })
        if (--left === 0) resolve()
      },
    })
  })
  await done
  await consumer.disconnect()
}

main().catch(error => {
  console.error(error.message)
  process.exit(1)
})
