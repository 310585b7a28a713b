// Sets the theme before the first paint; see src/shell/theme.js.
try {
  const theme = JSON.parse(localStorage.getItem('yacron2.theme') || '"system"');
  document.documentElement.dataset['theme'] =
    theme === 'system' && matchMedia('(prefers-contrast: more)').matches ? 'contrast' : theme;
} catch {
  document.documentElement.dataset['theme'] = 'system';
}
