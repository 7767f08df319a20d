// Style sheet colours, and shapes shared by several drawings.

const COLOURS = /** @type {const} */ ([
  'paper',        'soft',       'line',      'ink',           'dim',
  'leader',       'leader-ink', 'candidate', 'candidate-ink', 'follower',
  'follower-ink', 'down',       'down-ink',  'fault',         'fault-ink',
  'cut',          'append',     'vote',      'snapshot',      'request',
  'heartbeat',    'bad',        'bad-soft',  'good',          'client',
  'client-ink',   'log',        'pending',   'repair',        'repair-ink',
  'members-0',    'members-1',  'members-2', 'members-ink',
]);

const FONT = 'system-ui, "Segoe UI", "Helvetica Neue", Arial, sans-serif';

class Brush {
  /** @param {HTMLCanvasElement} canvas */
  constructor(canvas) {
    const context = canvas.getContext('2d');
    if (context === null) throw new Error('The browser cannot draw.');
    this.canvas = canvas;
    this.context = context;
    /** @type {Record<string, string>} */
    this.colours = {};
  }

  /**
   * Starts a drawing with the page's current size and colours.
   * @returns {[number, number]} width and height
   */
  begin() {
    const {clientWidth: width, clientHeight: height} = this.canvas;
    const ratio = Math.max(window.devicePixelRatio || 1, 1);
    this.canvas.width = Math.round(width * ratio);
    this.canvas.height = Math.round(height * ratio);
    this.context.setTransform(ratio, 0, 0, ratio, 0, 0);
    const style = getComputedStyle(document.documentElement);
    for (const name of COLOURS) {
      this.colours[name] = style.getPropertyValue(`--${name}`).trim();
    }
    return [width, height];
  }

  /**
   * @param {string} colour @param {number} x @param {number} y
   * @param {number} width @param {number} height @param {number} [radius]
   */
  box(colour, x, y, width, height, radius = 0) {
    this.context.fillStyle = this.colours[colour];
    if (radius === 0) {
      this.context.fillRect(x, y, width, height);
      return;
    }
    const corner = Math.min(radius, width / 2, height / 2);
    const [right, bottom] = [x + width, y + height];
    this.context.beginPath();
    this.context.moveTo(x + corner, y);
    this.context.arcTo(right, y, right, bottom, corner);
    this.context.arcTo(right, bottom, x, bottom, corner);
    this.context.arcTo(x, bottom, x, y, corner);
    this.context.arcTo(x, y, right, y, corner);
    this.context.fill();
  }

  /**
   * @param {string} colour @param {number} x1 @param {number} y1
   * @param {number} x2 @param {number} y2 @param {number} [width]
   */
  line(colour, x1, y1, x2, y2, width = 1) {
    this.context.strokeStyle = this.colours[colour];
    this.context.lineWidth = width;
    this.context.beginPath();
    this.context.moveTo(x1, y1);
    this.context.lineTo(x2, y2);
    this.context.stroke();
  }

  /** @param {number} size @param {number} [weight] */
  font(size, weight = 400) {
    this.context.font = `${weight} ${size}px ${FONT}`;
  }

  /** @param {string} text @returns {number} */
  width(text) {
    return this.context.measureText(text).width;
  }

  /**
   * Draws text that is vertically centred on `y`.
   * @param {string} colour @param {string} text @param {number} x
   * @param {number} y
   */
  text(colour, text, x, y) {
    this.context.fillStyle = this.colours[colour];
    this.context.textBaseline = 'middle';
    this.context.fillText(text, x, y + 0.5);
  }

  /**
   * Draws diagonal hatching, which marks an abnormal state.
   * @param {string} colour @param {number} x @param {number} y
   * @param {number} width @param {number} height
   */
  hatch(colour, x, y, width, height) {
    const {context} = this;
    context.save();
    context.beginPath();
    context.rect(x, y, width, height);
    context.clip();
    context.strokeStyle = this.colours[colour];
    context.lineWidth = 1;
    context.beginPath();
    for (let at = x - height - (x % 6); at < x + width; at += 6) {
      context.moveTo(at, y + height);
      context.lineTo(at + height, y);
    }
    context.stroke();
    context.restore();
  }

  /**
   * @param {string} colour @param {number} x @param {number} y
   * @param {number} size @param {number} [width]
   */
  cross(colour, x, y, size, width = 1.5) {
    this.line(colour, x - size, y - size, x + size, y + size, width);
    this.line(colour, x - size, y + size, x + size, y - size, width);
  }
}
