// Blazor's own handler gives up after some minutes, and a reload without a dashboard would replace the page with the browser's error.
const setOffline = isOffline => document.documentElement.classList.toggle('offline', isOffline);
Blazor.start({ circuit: { reconnectionHandler: { onConnectionDown: reconnect, onConnectionUp: () => setOffline(false) } } });

async function reconnect() {
    if (document.documentElement.classList.contains('offline')) return;
    document.getElementById('offline-since').textContent = new Date().toLocaleString();
    setOffline(true);
    await waitForDashboard();
    if (await Blazor.reconnect().catch(() => false)) return setOffline(false);

    // A new process does not know this page. A process that was only stopping has gone by now.
    await waitForDashboard();
    location.reload();
}

async function waitForDashboard() {
    const answers = () => fetch('alive', { cache: 'no-store', signal: AbortSignal.timeout(10_000) }).then(reply => reply.ok, () => false);
    do await new Promise(resolve => setTimeout(resolve, 1000));
    while (!await answers());
}

// Browser functions that components call.
window.clusterPage = {
    // Keeps a log scrolled to its end, unless the user has scrolled up.
    follow: element => {
        let atEnd = true;
        element.addEventListener('scroll', () => { atEnd = element.scrollHeight - element.scrollTop - element.clientHeight < 24; });
        new MutationObserver(() => { if (atEnd) element.scrollTop = element.scrollHeight; }).observe(element, { childList: true, subtree: true });
        element.scrollTop = element.scrollHeight;
    },
    // The key of the SQL page's history in the browser's storage.
    sqlHistory: 'cluster-sql-history',
    chosenFile: (input, index) => input.files[index]?.name ?? null,
    // Resolves to the reason for a failure, or null. Unlike fetch, XMLHttpRequest reports an upload's progress.
    upload: (input, index, url, eTag, progress) => new Promise(resolve => {
        if (!input.files[index]) return resolve('Cancelled.');
        const request = input.request = new XMLHttpRequest();
        request.open('PUT', url);
        request.setRequestHeader('Content-Type', 'application/octet-stream');
        request.setRequestHeader('If-Match', `"${eTag}"`);
        request.responseType = 'json';
        progress.value = 0;
        request.upload.onprogress = event => { progress.value = event.loaded / (event.total || 1); };
        request.onload = () => resolve(request.status === 200 ? null : request.response?.detail ?? `HTTP status ${request.status}.`);
        request.onerror = () => resolve('The connection was lost, or the file could not be read.');
        request.onabort = () => resolve('Cancelled.');
        request.send(input.files[index]);
    }),
    cancelUpload: input => {
        input.request?.abort();
        input.value = '';
    },
    download: async (name, stream) => {
        const link = document.createElement('a');
        link.href = URL.createObjectURL(new Blob([await stream.arrayBuffer()], { type: 'application/octet-stream' }));
        link.download = name;
        link.click();
        URL.revokeObjectURL(link.href);
    },
    copy: text => navigator.clipboard?.writeText(text) ?? Promise.reject(new Error('no clipboard')),
};

// A double click acts once. Its second click would repeat the action, or close the dialog that the first has opened. Sorting may repeat.
window.addEventListener('click', event => {
    if (event.detail < 2 || !event.target.closest('button:not(th button), .mud-menu-item, .mud-overlay')) return;
    event.preventDefault();
    event.stopImmediatePropagation();
}, { capture: true });

// So does an Enter key that is held down.
window.addEventListener('keydown', event => {
    if (event.repeat && event.key === 'Enter' && event.target.closest('button, input')) event.preventDefault();
}, { capture: true });

// The browser would resolve the link's #main against the base address, and open the overview.
document.addEventListener('click', event => {
    if (!event.target.closest('a.skip')) return;
    event.preventDefault();
    document.querySelector('main h1')?.focus();
}, { capture: true });

// A tab would keep showing its data after a sign-out in another tab, so reload it.
const signOuts = new BroadcastChannel('cluster-sign-out');
signOuts.onmessage = () => location.reload();
if (location.pathname.endsWith('/sign-in') && location.hash === '#signed-out') {
    history.replaceState(history.state, '', location.pathname);
    signOuts.postMessage('');
    localStorage.removeItem(clusterPage.sqlHistory);
}
