// Small controls that several dialogs share.
import type { ComponentChild } from 'preact';
import { useId } from 'preact/hooks';

interface SwitchProps {
  readonly label: string;
  readonly hint?: string;
  readonly on: boolean;
  readonly disabled?: boolean;
  readonly change: (on: boolean) => void;
}

export function Switch({ label, hint, on, disabled = false, change }: SwitchProps) {
  const id = useId();
  return (
    <label class="switch">
      <input
        type="checkbox"
        checked={on}
        disabled={disabled}
        aria-describedby={id}
        onChange={(event) => change(event.currentTarget.checked)}
      />
      <span>{label}</span>
      <span class="field-hint" id={id}>
        {hint}
      </span>
    </label>
  );
}

interface RadioGroupProps<T extends string> {
  readonly label: string;
  readonly options: Readonly<Record<T, string>>; // The labels by value.
  readonly chosen: T | undefined;
  readonly choose: (value: T) => void;
}

export function RadioGroup<T extends string>({ label, options, chosen, choose }: RadioGroupProps<T>) {
  return (
    <div class="choices" role="radiogroup" aria-label={label}>
      {(Object.keys(options) as T[]).map((value) => (
        <label key={value}>
          <input
            type="radio"
            name={label}
            value={value}
            checked={chosen === value}
            onChange={() => choose(value)}
          />
          {options[value]}
        </label>
      ))}
    </div>
  );
}

export function SmallButton({ children, click }: { readonly children: string; readonly click: () => void }) {
  return (
    <button type="button" class="button button-small" onClick={click}>
      {children}
    </button>
  );
}

export function IconButton({
  label,
  children,
  click,
}: {
  readonly label: string;
  readonly children: ComponentChild;
  readonly click: () => void;
}) {
  return (
    <button type="button" class="icon-button" aria-label={label} data-tip={label} onClick={click}>
      {children}
    </button>
  );
}

export function ErrorNotice({ text }: { readonly text: string | undefined }) {
  return text === undefined ? null : (
    <div class="notice notice-red" role="alert">
      {text}
    </div>
  );
}

// A line below a form, with a button that offers an alternative, such as "Create an account". `before` is the
// text in front of the button.
export function FormLink({
  before,
  click,
  children,
}: {
  readonly before?: string;
  readonly click: () => void;
  readonly children: string;
}) {
  return (
    <p class="login-hint">
      {before}{' '}
      <button type="button" class="text-button" onClick={click}>
        {children}
      </button>
    </p>
  );
}
