// Calls of the member that served this page, over its JSON gateway.

import { session } from "./session.js";

/** gRPC's status codes. */
const codes = { invalidArgument: 3, deadlineExceeded: 4, permissionDenied: 7, unavailable: 14, unauthenticated: 16 };

/** For the response's headers; longer than the member's own timeouts, whose errors say more. The body gets longer, because it may be large. */
const defaultDeadlineMs = 15000;
const bodyDeadlineMs = 60000;

/** The calls of this page that a local login is valid for. */
const localCalls = ["veche/members/overview", "kv/range", "maintenance/snapshot"];

/** The member's texts are written for programs. */
function plainText(message) {
  const text = message.replace(/^rpc error: code = \w+ desc = /, "").replace(/^(etcdserver|veche): /, "");
  if (text === "permission denied") return "you do not have permission";
  if (text.startsWith("rpc not supported for ")) return `a ${text.split(" ").at(-1)} does not serve this: use another member's page`;
  return text.startsWith("request timed out") ? "the cluster did not finish the request in time" : text;
}

export class CallError extends Error {
  constructor(message, code) {
    super(plainText(message));
    this.code = code;
  }

  /** No user is logged in, or the token has expired or is revoked. */
  get needsLogin() {
    return this.code === codes.unauthenticated
      || ["user name is empty", "revision of auth store is old"].includes(this.message);
  }

  get isInvalid() { return this.code === codes.invalidArgument; }

  get isDenied() { return this.code === codes.permissionDenied; }

  /** A retry may succeed. A write may have happened. */
  get isUnavailable() { return this.code === codes.unavailable || this.code === codes.deadlineExceeded; }
}

/** Called when a call was refused for lack of a login. */
let onLoginNeeded = () => {};
export const whenLoginIsNeeded = handler => { onLoginNeeded = handler; };

/** Runs `work`, and aborts `controller` when that takes too long. A failure of the network becomes a CallError. */
async function within(deadlineMs, controller, work) {
  const late = new CallError(`this member did not answer within ${deadlineMs / 1000} s`, codes.deadlineExceeded);
  const timer = setTimeout(() => controller.abort(late), deadlineMs);
  try {
    return await work();
  } catch (error) {
    if (controller.signal.aborted) throw late;
    if (error.name === "AbortError") throw error;
    const orCertificate = location.protocol === "https:" ? ", or the browser rejects its certificate" : "";
    throw new CallError(`this member is unreachable${orCertificate}`, codes.unavailable);
  } finally {
    clearTimeout(timer);
  }
}

/** The member would answer such a call as if the session had ended. */
export function refuseIfLocal(path) {
  if (session.isLocal && !localCalls.includes(path)) throw new CallError("this needs a login at a voting member with a majority");
}

/** @returns the response, and a function that reads its body as JSON. */
async function post(path, body, signal, { deadlineMs = defaultDeadlineMs, headers = {} } = {}) {
  refuseIfLocal(path);
  const { token } = session;
  const controller = new AbortController();
  const response = await within(deadlineMs, controller, () => fetch(`../v3/${path}`, {
    method: "POST",
    headers: { "Content-Type": "application/json", ...token && { Authorization: token }, ...headers },
    body: JSON.stringify(body),
    signal: signal ? AbortSignal.any([signal, controller.signal]) : controller.signal,
    cache: "no-store",
  }));
  const json = () => within(bodyDeadlineMs, controller, () => response.json());
  if (!response.ok) throw failure(await json().catch(() => ({ message: `the member answered with HTTP status ${response.status}` })), token);
  return { response, json };
}

/** @param token the one that the call was made with: its refusal says nothing about a newer one. */
export function failure(said, token) {
  const error = new CallError(said.message ?? said.error ?? "the call failed", said.code ?? said.grpc_code);
  if (error.needsLogin && token === session.token) onLoginNeeded();
  return error;
}

/** The error of a watch that the member has cancelled. */
export const cancellationOf = result => new CallError(result.cancel_reason || "the watch was cancelled");

/** One request, one response. `options` may have `deadlineMs` and more `headers`. */
export const call = async (path, body = {}, signal, options) => (await post(path, body, signal, options)).json();

/** One question, and answers as they come, a line each. */
export async function* stream(path, body, signal) {
  const { token } = session;
  const { response } = await post(path, body, signal);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let parts = [];
  for (;;) {
    const { value, done } = await reader.read().catch(error => {
      throw signal?.aborted ? error : new CallError("the connection to this member was lost", codes.unavailable);
    });
    if (done) return;
    const lines = value.split("\n");
    parts.push(lines[0]);
    for (let i = 1; i < lines.length; i++) {
      const line = parts.join("");
      parts = [lines[i]];
      if (line === "") continue;
      const said = JSON.parse(line);
      if (said.error) throw failure(said.error, token);
      yield said.result;
    }
  }
}
