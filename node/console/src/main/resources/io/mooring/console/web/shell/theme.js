// The theme is the system's until the user chooses the other one. The window fires "themechange".

const CHOICE = 'mooring.theme';
const systemIsDark = matchMedia('(prefers-color-scheme: dark)');

export function isDark() {
  const chosen = document.documentElement.dataset.theme;
  return chosen ? chosen === 'dark' : systemIsDark.matches;
}

export function switchTheme() {
  const dark = !isDark();
  const choice = dark === systemIsDark.matches ? '' : dark ? 'dark' : 'light';
  localStorage.setItem(CHOICE, choice);
  document.documentElement.dataset.theme = choice;
  dispatchEvent(new Event('themechange'));
}

systemIsDark.addEventListener('change', () => dispatchEvent(new Event('themechange')));
