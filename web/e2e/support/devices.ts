// Browser context options that several specs pass to `open`.

export const kReducedMotion = { reducedMotion: 'reduce' } as const;

export const kPhone = {
  ...kReducedMotion,
  viewport: { width: 390, height: 760 },
  hasTouch: true,
  isMobile: true,
} as const;

export const kDarkPhone = { ...kPhone, colorScheme: 'dark' } as const;
