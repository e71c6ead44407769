// Modal dialogs and form fields.

import { Failure } from './api.js';
import { h, render } from './dom.js';

// ask opens a dialog and resolves to the values of its fields, or to null if the user dismisses it.
// A required dialog cannot be dismissed. submit, if given, receives the values first, and a signal for the closing of the
// dialog; if it throws a Failure, the dialog stays open and shows the message, at its field if it has one. fields may be
// a function of the values so far.
export function ask({ title, text, content, problem, action, danger, required, fields = [], submit }) {
  const dialog = document.createElement('dialog');
  dialog.className = 'ask';
  dialog.setAttribute('aria-labelledby', 'question');
  document.body.append(dialog);
  return new Promise((resolve) => {
    const lifetime = new AbortController();
    let busy = false;
    let entered = {};
    let message = problem;
    let culprit; // the name of the field that the message is about
    const oninput = (event) => {
      entered = { ...entered, ...valuesOf(event.currentTarget) }; // a field that is hidden for a while keeps its value
      if (event.target.name === culprit) message = undefined;
      draw();
    };
    const currentFields = () => (Array.isArray(fields) ? fields : fields(entered))
      .map((props) => (props.type === 'checkbox' ? { ...props, checked: entered[props.name] ?? props.checked } : { ...props, value: entered[props.name] ?? props.value }));
    const close = (values) => {
      lifetime.abort();
      dialog.onclose = null;
      dialog.close();
      dialog.remove();
      resolve(values);
    };
    const onsubmit = async (event) => {
      event.preventDefault();
      if (busy) return;
      const values = valuesOf(event.target);
      busy = true;
      message = undefined;
      draw();
      try {
        await submit?.(values, lifetime.signal);
        close(values);
      } catch (error) {
        if (!(error instanceof Failure) && !lifetime.signal.aborted) throw error;
        message = error.message;
        culprit = error instanceof Failure && culpritOf(error, Object.keys(values));
      } finally {
        busy = false;
      }
      draw();
      dialog.querySelector('[aria-invalid]')?.focus();
      dialog.querySelector('[role=alert]')?.scrollIntoView({ block: 'center' });
    };
    const draw = () => render(dialog, [h('form', { onsubmit, oninput },
      h('h2', { id: 'question' }, title),
      text && h('p', {}, text),
      content && h('div', { key: 'content' }, content),
      currentFields().map((props) => field({ ...props, problem: props.name === culprit && message })),
      message && !culprit && h('p', { key: 'problem', class: 'bad', role: 'alert' }, message),
      busy && h('p', { key: 'busy', role: 'status' }, 'Waiting for the server …'),
      h('p', { key: 'buttons', class: 'buttons' },
        !required && h('button', { type: 'button', onclick: () => close(null) }, 'Go back'),
        h('button', { class: danger ? 'danger' : 'primary' }, action)))]);
    dialog.onclose = () => (required ? dialog.showModal() : close(null));
    draw();
    dialog.showModal();
  });
}

// culpritOf returns the name of the field that a failure is about, if it is among names. A field is named like a part
// of its path in the request, or has an alias [name, pattern] that matches that path or else the code of the error.
export function culpritOf({ field: path, code }, names, aliases = []) {
  const [alias] = aliases.find(([name, pattern]) => names.includes(name) && pattern.test(path || code)) ?? [];
  return alias ?? names.find((name) => `.${path.replaceAll('[', '.')}.`.includes(`.${name}.`));
}

// closeDialogs dismisses all dialogs. A required one opens again.
export function closeDialogs() {
  for (const dialog of document.querySelectorAll('dialog[open]')) dialog.close();
}

const valuesOf = (form) => Object.fromEntries([...form.elements].filter(({ name }) => name)
  .map(({ name, type, checked, value }) => [name, type === 'checkbox' ? checked : value]));

// field describes an input with its label. With rows it is a text area, with options a menu.
export function field({ label, hint, problem, options, ...props }) {
  const id = `field-${props.name}`;
  const tag = props.rows ? 'textarea' : options ? 'select' : 'input';
  const notes = [hint && `${id}-hint`, problem && `${id}-problem`].filter(Boolean).join(' ');
  const input = h(tag, { ...props, id, 'aria-describedby': notes || null, 'aria-invalid': problem ? 'true' : null },
    options?.map(([value, text]) => h('option', { value }, text)));
  const caption = h('label', { for: id }, label);
  const checkbox = props.type === 'checkbox';
  return h('div', { key: id, class: checkbox ? 'field check' : 'field' },
    checkbox ? [input, caption] : [caption, input],
    hint && h('small', { id: `${id}-hint` }, hint),
    problem && h('small', { id: `${id}-problem`, class: 'bad', role: 'alert' }, problem));
}
