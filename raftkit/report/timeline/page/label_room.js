/**
 * The room that the labels of one frame have taken. A label that would lie on an earlier one is left out, so the most
 * important ones ask first. Zooming in brings the others back.
 */

/** @typedef {{left: number, right: number, top: number, bottom: number}} Box */

const TEXT_HEIGHT = 12;

export class LabelRoom {
  constructor() {
    /** @private @type {Box[]} */
    this.boxes = [];
  }

  /** Takes room for what is drawn in any case. @param {Box} box */
  reserve(box) {
    this.boxes.push(box);
  }

  /** Takes the room of a label if all of it is free, and says whether it was. @param {Box[]} parts */
  take(...parts) {
    if (parts.some((part) => this.boxes.some((box) => overlap(part, box)))) return false;
    this.boxes.push(...parts);
    return true;
  }
}

/** The box of a level text, whose middle is at the height y. @param {number} left @param {number} width @param {number} y */
export function textBox(left, width, y, height = TEXT_HEIGHT) {
  return { left, right: left + width, top: y - height / 2, bottom: y + height / 2 };
}

/**
 * Small squares along a slanted text with its middle at x and y. One box around it would be mostly empty.
 * @param {number} x @param {number} y @param {number} width @param {number} angle
 */
export function slantedBoxes(x, y, width, angle) {
  const steps = Math.ceil((2 * width) / TEXT_HEIGHT);
  return Array.from({ length: steps + 1 }, (_, step) => {
    const along = width * (step / steps - 0.5);
    return textBox(x + along * Math.cos(angle) - TEXT_HEIGHT / 2, TEXT_HEIGHT, y + along * Math.sin(angle));
  });
}

/** @param {Box} one @param {Box} other */
function overlap(one, other) {
  return one.left < other.right && other.left < one.right && one.top < other.bottom && other.top < one.bottom;
}
