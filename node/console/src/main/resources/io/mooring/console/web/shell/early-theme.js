// Runs before the first paint, which a module would not, so that no other theme flashes up.
document.documentElement.dataset.theme = localStorage.getItem('mooring.theme') ?? '';
