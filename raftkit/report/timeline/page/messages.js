/**
 * Messages: what belongs to one call, and the arrows that its request and its reply draw.
 */

/** @typedef {import("./events.js").Event} Event */

/**
 * One call: the number of each of its events, or -1. A duplicate is a message of its own, which shares only ``sent``.
 * @typedef {object} Message
 * @property {number} sent
 * @property {number} duplicated
 * @property {number} delivered
 * @property {number} replied
 * @property {number} delayed
 * @property {number} dropped
 * @property {number} answered
 * @property {number} failed
 * @property {number} method
 */

/**
 * A request or a reply on its way.
 * @typedef {object} Arrow
 * @property {number} message
 * @property {number} event  The event at which it leaves.
 * @property {number} from  A server, as ``to``.
 * @property {number} to
 * @property {number} leaves
 * @property {number} arrives  When it arrives or is lost.
 * @property {number} [heldUntil]  When it is due, if it was held back.
 * @property {boolean} isReply
 * @property {boolean} isLost
 * @property {boolean} isDelayed
 * @property {boolean} isDuplicate
 * @property {boolean} isPending  It was under way when the trace ended.
 * @property {number} method
 */

const NO_EVENTS = { sent: -1, duplicated: -1, delivered: -1, replied: -1, delayed: -1, dropped: -1, answered: -1, failed: -1 };
const STAGES = /** @type {const} */ ({
  rpc_sent: "sent", rpc_delivered: "delivered", rpc_replied: "replied", rpc_delayed: "delayed",
  rpc_dropped: "dropped", rpc_answered: "answered", rpc_failed: "failed",
});

/** No message that will arrive takes longer, unless it is held back: then nobody is there to take it. */
const LONGEST_WAY_NS = 30e6;

export class Messages {
  constructor() {
    /** @type {Message[]} */
    this.list = [];
    /** @type {Arrow[]} In the order in which they leave. */
    this.arrows = [];
    /** @private @type {Map<number, number>} */
    this.numbers = new Map();
    /** @private @type {Map<number, {request?: Arrow, reply?: Arrow}>} By message, while it is under way. */
    this.open = new Map();
    /** @private @type {Map<number, Arrow[]>} By call. */
    this.duplicates = new Map();
  }

  /**
   * @param {Event} e
   * @param {number} number  The event's.
   * @param {number} method
   * @param {boolean} isCut  Nobody can be reached: a message that is sent now dies at once.
   * @returns {number}  The message that the event belongs to, or -1.
   */
  take(e, number, method, isCut) {
    if (e.event === "rpc_duplicated") return this.duplicate(e, number, method);
    if (!Object.hasOwn(STAGES, e.event)) return -1;
    if (e.copy) return this.moveDuplicate(e, number);
    const stage = STAGES[/** @type {keyof typeof STAGES} */ (e.event)];
    let index = this.numbers.get(e.call);
    if (stage === "sent") {
      index = this.list.length;
      this.numbers.set(e.call, index);
      this.list.push({ ...NO_EVENTS, sent: number, method });
    }
    if (index === undefined) return -1;
    const message = this.list[index];
    message[stage] = number;
    this.move(index, stage, e, number, message.method, isCut);
    return index;
  }

  /** The trace has no event for the loss of a duplicate: it is lost unless it arrives. @private @param {Event} e @param {number} number @param {number} method */
  duplicate(e, number, method) {
    const original = this.list[this.numbers.get(e.call) ?? -1];
    if (!original) return -1;
    const message = this.list.push({ ...NO_EVENTS, sent: original.sent, duplicated: number, method }) - 1;
    const arrow = {
      message, event: number, from: e.source, to: e.target, leaves: e.at_ns, arrives: e.until_ns,
      isReply: false, isLost: true, isDelayed: true, isDuplicate: true, isPending: false, method,
    };
    this.arrows.push(arrow);
    this.duplicates.set(e.call, [...(this.duplicates.get(e.call) ?? []), arrow]);
    return message;
  }

  /** @private @param {Event} e  A duplicate has arrived, or its handler has returned. @param {number} number */
  moveDuplicate(e, number) {
    const arrives = e.event === "rpc_delivered";
    const arrow = this.duplicates.get(e.call)?.find((each) =>
      (arrives ? each.isLost && each.arrives === e.at_ns : !each.isLost && this.list[each.message].replied < 0));
    if (!arrow) return -1;
    arrow.isLost = false;
    this.list[arrow.message][arrives ? "delivered" : "replied"] = number;
    return arrow.message;
  }

  /** @private @param {number} index @param {string} stage @param {Event} e @param {number} number @param {number} method @param {boolean} isCut */
  move(index, stage, e, number, method, isCut) {
    const { request, reply } = this.open.get(index) ?? {};
    const at = e.at_ns;
    if (stage === "sent" || stage === "replied") {
      const isReply = stage === "replied";
      const arrow = {
        message: index, event: number, from: isReply ? e.target : e.source, to: isReply ? e.source : e.target,
        leaves: at, arrives: isCut ? at : Infinity, isReply, isLost: isCut, isDelayed: false, isDuplicate: false, isPending: false, method,
      };
      this.arrows.push(arrow);
      this.open.set(index, isReply ? { request, reply: arrow } : { request: arrow });
    } else if (stage === "delivered" && request) {
      Object.assign(request, { arrives: at, isLost: false });
    } else if (stage === "delayed") {
      const held = e.held === "request" ? request : reply;
      if (held) Object.assign(held, { isDelayed: true, heldUntil: e.until_ns });
    } else if (stage === "dropped") {
      const lost = e.lost === "reply" ? reply : request;
      if (lost) Object.assign(lost, { arrives: at, isLost: true });
    } else if (stage === "answered" && reply) {
      Object.assign(reply, { arrives: at, isLost: false });
      this.open.delete(index);
    } else if (stage === "failed" && e.why === "timed out" && request?.heldUntil) {
      // The request outlives its call. It goes on as a duplicate does: it is lost unless it arrives.
      Object.assign(request, { arrives: request.heldUntil, isLost: true });
      this.duplicates.set(e.call, [...(this.duplicates.get(e.call) ?? []), request]);
      this.open.delete(index);
    } else if (stage === "failed") {
      // Nobody was there, or the link went. The caller learns it seconds later; the message itself died at once.
      for (const arrow of [request, reply]) {
        if (arrow && arrow.arrives === Infinity) Object.assign(arrow, { arrives: arrow.leaves, isLost: true });
      }
      this.open.delete(index);
    }
  }

  /**
   * Ends what is still under way.
   * @param {number} end
   */
  finish(end) {
    for (const arrow of this.arrows) {
      if (arrow.isLost && arrow.arrives > end) Object.assign(arrow, { arrives: end, isLost: false, isPending: true });
      if (arrow.arrives !== Infinity) continue;
      const isUnderWay = arrow.isDelayed || end - arrow.leaves < LONGEST_WAY_NS;
      Object.assign(arrow, isUnderWay ? { arrives: end, isPending: true } : { arrives: arrow.leaves, isLost: true });
    }
    this.open.clear();
  }
}

/**
 * The numbers of a message's events, in order.
 * @param {Message} message
 * @returns {number[]}
 */
export function eventsOf(message) {
  const { sent, duplicated, delivered, replied, delayed, dropped, answered, failed } = message;
  return [sent, duplicated, delivered, replied, delayed, dropped, answered, failed].filter((e) => e >= 0).sort((a, b) => a - b);
}
