// The single tooltip element. It shows the data-tip attribute of the hovered or focused element immediately,
// for mouse, keyboard and touch. A tooltip must never be the only source of its information.
import { useEffect, useRef } from 'preact/hooks';

const kGap = 6;

function place(tip: HTMLElement, target: Element): void {
  const spot = target.getBoundingClientRect();
  const size = tip.getBoundingClientRect();
  const left = Math.min(
    Math.max(8, spot.left + spot.width / 2 - size.width / 2),
    window.innerWidth - size.width - 8,
  );
  const above = spot.top - size.height - kGap;
  tip.style.left = `${String(left)}px`;
  tip.style.top = `${String(above < 8 ? spot.bottom + kGap : above)}px`;
}

export function Tooltip() {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const tip = element.current;
    if (tip === null) return;
    const hide = (): void => {
      if (tip.matches(':popover-open')) tip.hidePopover();
    };
    const show = (event: Event): void => {
      const target = event.target instanceof Element ? event.target.closest('[data-tip]') : null;
      const text = target?.getAttribute('data-tip');
      if (target === null || text === null || text === undefined) {
        hide();
        return;
      }
      if (event.type === 'focusin' && !target.matches(':focus-visible')) return;
      tip.textContent = text;
      if (!tip.matches(':popover-open')) tip.showPopover();
      place(tip, target);
    };
    const keys = (event: KeyboardEvent): void => {
      if (event.key === 'Escape') hide();
    };
    // Hide the tooltip when a link, an icon button or the sidebar's "Your profile" button is clicked. On a
    // touch screen, no event signals that the pointer has left the button, so the tooltip would otherwise
    // stay even after the view that contains the button has closed.
    const click = ({ target }: Event): void => {
      if (target instanceof Element && target.closest('a, .icon-button, .profile-button')) hide();
    };
    document.addEventListener('click', click);
    document.addEventListener('pointerover', show);
    document.addEventListener('focusin', show);
    document.addEventListener('focusout', hide);
    document.addEventListener('scroll', hide, { capture: true, passive: true });
    document.addEventListener('keydown', keys);
    return () => {
      document.removeEventListener('click', click);
      document.removeEventListener('pointerover', show);
      document.removeEventListener('focusin', show);
      document.removeEventListener('focusout', hide);
      document.removeEventListener('scroll', hide, { capture: true });
      document.removeEventListener('keydown', keys);
    };
  }, []);
  return <div ref={element} class="tooltip" role="tooltip" popover="manual" />;
}
