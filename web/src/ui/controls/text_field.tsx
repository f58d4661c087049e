// A labelled text input with a hint above it and an error below it.
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { EyeIcon, WarningIcon } from './icons';

export interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly type?: 'text' | 'password';
  readonly value: string;
  readonly hint?: string;
  readonly placeholder?: string;
  readonly error?: string | undefined;
  readonly autocomplete: string; // Tells password managers what to fill in.
  // Set this for a field that holds natural language. It enables spell checking and automatic text direction.
  readonly isProse?: boolean;
  readonly inputMode?: 'numeric';
  readonly first?: boolean;
  readonly maxLength?: number;
  // If this number is above zero, the input takes the focus when it appears and whenever the number changes.
  readonly focusRequest?: number;
  readonly change: (value: string) => void;
}

function FieldError({ id, text }: { readonly id: string; readonly text: string }) {
  return (
    <div class="field-error" id={id} role="alert">
      <WarningIcon size={16} />
      <span>{text}</span>
    </div>
  );
}

export function Field({
  label,
  name,
  type = 'text',
  value,
  hint,
  placeholder,
  error,
  autocomplete,
  isProse = false,
  inputMode,
  first = false,
  maxLength,
  focusRequest = 0,
  change,
}: FieldProps) {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  // Whether a password is shown in plain text, so that the user can check it for typos.
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    if (focusRequest > 0) input.current?.focus();
  }, [focusRequest]);
  const described = [hint && `${id}-hint`, error && `${id}-error`].filter(Boolean).join(' ');
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {hint !== undefined && (
        <div class="field-hint" id={`${id}-hint`}>
          {hint}
        </div>
      )}
      <div class="field-box">
        <input
          ref={input}
          id={id}
          name={name}
          {...(type === 'password' && !isShown ? { type } : { type: 'text' })}
          value={value}
          placeholder={placeholder}
          maxLength={maxLength}
          autocomplete={autocomplete}
          inputMode={inputMode}
          autocapitalize="none"
          autocorrect="off"
          spellcheck={isProse}
          dir={isProse ? 'auto' : undefined}
          aria-invalid={error !== undefined}
          {...(described !== '' && { 'aria-describedby': described })}
          {...(first && { 'data-first-focus': true })}
          onInput={(event) => change(event.currentTarget.value)}
        />
        {type === 'password' && (
          <button
            type="button"
            class="icon-button"
            aria-label="Show password"
            aria-pressed={isShown}
            data-tip={isShown ? 'Hide' : 'Show'}
            onClick={() => setShown(!isShown)}
          >
            <EyeIcon />
          </button>
        )}
      </div>
      {error !== undefined && <FieldError id={`${id}-error`} text={error} />}
    </div>
  );
}
