/**
 * The ESLint rule that keeps computed times away from Node's timers. Those expire at once if a time exceeds 24 days,
 * and `AbortSignal.timeout` throws for a fraction. The functions of src/base/long-timer.ts accept every time.
 */

/** @typedef {import('estree').Node} Node */

/**
 * The time is a number, or a constant such as `POLL_MS`, or is made of those: input cannot make it too long.
 * @param {Node} node
 * @returns {boolean}
 */
function isConstant(node) {
  if (node.type === 'BinaryExpression') return isConstant(node.left) && isConstant(node.right);
  if (node.type === 'ConditionalExpression') return isConstant(node.consequent) && isConstant(node.alternate);

  return node.type === 'Literal' || (node.type === 'Identifier' && /^[A-Z][A-Z\d_]*$/.test(node.name));
}

/**
 * The dotted name of a function: `setTimeout`, `AbortSignal.timeout`. Other objects than plain names are left out.
 * @param {Node} node
 * @returns {string}
 */
function nameOf(node) {
  if (node.type === 'MemberExpression') return `${nameOf(node.object)}.${nameOf(node.property)}`;

  return node.type === 'Identifier' ? node.name : '';
}

/**
 * The index of the time among the arguments of a function, and what to use instead; null for other functions.
 * @param {string} name
 * @param {Set<string>} promisedTimers
 */
function timerOf(name, promisedTimers) {
  if (promisedTimers.has(name)) return { index: 0, helper: 'sleep of base/wait, or timerMs of base/duration' };
  if (name === 'setTimeout') return { index: 1, helper: 'startTimer of base/long-timer' };
  if (name === 'setInterval') return { index: 1, helper: 'startInterval of base/long-timer' };
  if (name === 'AbortSignal.timeout') return { index: 0, helper: 'timeoutSignal of base/long-timer' };

  return name.endsWith('.setTimeout') ? { index: 0, helper: 'timerMs of base/duration' } : null;
}

/** @type {import('eslint').Rule.RuleModule} */
export const noComputedTimes = {
  meta: { type: 'problem', schema: [], messages: { computed: 'The time is computed: use {{helper}}.' } },
  create(context) {
    /** @type {Set<string>} */
    const promisedTimers = new Set();

    return {
      ImportDeclaration({ source, specifiers }) {
        if (source.value !== 'node:timers/promises') return;

        for (const specifier of specifiers) {
          const isTimer = specifier.type === 'ImportSpecifier' && nameOf(specifier.imported) !== 'setImmediate';
          if (isTimer) promisedTimers.add(specifier.local.name);
        }
      },
      CallExpression(call) {
        const timer = timerOf(nameOf(call.callee).replace(/^globalThis\./, ''), promisedTimers);
        if (timer === null) return;

        const time = call.arguments[timer.index];
        if (time === undefined || isConstant(time)) return;
        if (time.type === 'CallExpression' && nameOf(time.callee) === 'timerMs') return;

        context.report({ node: time, messageId: 'computed', data: { helper: timer.helper } });
      },
    };
  },
};
