// Runs before the first paint. Stores the system's color scheme in a cookie, because requests do not include it.
(() => {
    const remember = (name, value) => { document.cookie = `${name}=${value};path=/;max-age=31536000;samesite=lax`; };
    const cookie = name => document.cookie.split('; ').find(c => c.startsWith(name + '='))?.split('=')[1];
    const system = matchMedia('(prefers-color-scheme: dark)');
    const rendered = cookie('cluster-system') ?? 'light';
    const prefers = () => system.matches ? 'dark' : 'light';

    remember('cluster-system', prefers());
    system.addEventListener('change', () => remember('cluster-system', prefers()));
    window.clusterTheme = { choose: choice => remember('cluster-theme', choice) };

    // Reload if the server rendered the wrong scheme, unless cookies are blocked.
    if (rendered !== prefers() && (cookie('cluster-theme') ?? 'system') === 'system' && cookie('cluster-system') === prefers()) {
        location.reload();
    }
})();
