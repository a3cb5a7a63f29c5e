// grpc-js, on Node's nghttp2, against a member: node grpc-js.mjs ADDRESS [CA_FILE]. Messages are encoded by hand.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import grpc from "@grpc/grpc-js";

const [address, caFile] = process.argv.slice(2);
const prefix = randomBytes(4).toString("hex");
const credentials = caFile ? grpc.credentials.createSsl(readFileSync(caFile)) : grpc.credentials.createInsecure();
const client = new grpc.Client(address, credentials, { "grpc.max_receive_message_length": -1, "grpc.enable_retries": 0, "grpc.enable_http_proxy": 0 });
const same = (bytes) => bytes;

function field(number, value) {
  const head = [(number << 3) | 2];
  let rest = value.length;
  for (; rest >= 0x80; rest >>= 7) head.push((rest & 0x7f) | 0x80);
  return Buffer.concat([Buffer.from([...head, rest]), Buffer.from(value)]);
}

// Resolves to the status and the response, and never rejects.
function call(method, request, { metadata = new grpc.Metadata(), milliseconds = 120_000, cancel = false } = {}) {
  return new Promise((resolve) => {
    const started = client.makeUnaryRequest(`/etcdserverpb.KV/${method}`, same, same, request, metadata, { deadline: Date.now() + milliseconds },
      (error, response) => resolve({ code: error?.code ?? grpc.status.OK, details: error?.details, response }));
    if (cancel) setImmediate(() => started.cancel());
  });
}

const put = (key, value, options) => call("Put", Buffer.concat([field(1, prefix + key), field(2, value)]), options);
const range = (key, end, options) => call("Range", Buffer.concat([field(1, prefix + key), field(2, end ? prefix + end : "")]), options);

const watch = client.makeBidiStreamRequest("/etcdserverpb.Watch/Watch", same, same);
let isClosing = false;
watch.on("error", (error) => {
  if (!isClosing) throw error;
});
watch.write(field(1, field(1, prefix + "watched")));
await once(watch, "data");

async function watchGoesOn() {
  const value = randomBytes(16);
  const [[event]] = await Promise.all([once(watch, "data"), put("watched", value)]);
  return event.includes(value);
}

const checks = {
  async sizes() {
    for (const size of [1, 16_384, 70_000, 600_000, 1_500_000]) {
      const value = randomBytes(size);
      await put("size", value);
      if (!(await range("size")).response?.includes(value)) return false;
    }
    return true;
  },
  async "too large"() {
    return (await put("size", Buffer.alloc(1_700_000))).details === "etcdserver: request is too large";
  },
  async "a large range"() {
    for (let i = 0; i < 12; i++) await put(`large/${i}`, Buffer.alloc(1_000_000));
    return (await range("large/", "large0")).response?.length > 12_000_000;
  },
  async "concurrent reads"() {
    const results = await Promise.all(Array.from({ length: 500 }, () => range("watched")));
    return results.every((result) => result.code === grpc.status.OK);
  },
  async "early cancellations"() {
    const expected = [grpc.status.OK, grpc.status.CANCELLED, grpc.status.DEADLINE_EXCEEDED];
    for (let round = 0; round < 40; round++) {
      const results = await Promise.all(Array.from({ length: 20 }, (_, i) => range("none", "", i % 2 ? { cancel: true } : { milliseconds: 1 + (i % 5) })));
      if (!results.every((result) => expected.includes(result.code))) return false;
    }
    return true;
  },
  async "large metadata"() {
    const metadata = new grpc.Metadata();
    metadata.set("large", "a".repeat(40_000));
    return (await put("meta", "", { metadata })).code === grpc.status.RESOURCE_EXHAUSTED;
  },
};

for (const [name, check] of Object.entries(checks)) console.log((await check()) && (await watchGoesOn()) ? "passed" : "FAILED", name);
isClosing = true;
watch.cancel();
client.close();
console.log("done");
