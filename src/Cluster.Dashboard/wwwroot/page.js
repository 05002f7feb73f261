// The little that only the browser can do.
window.clusterPage = {
    // Keeps a log at its end while its reader is there, and leaves it alone once he has scrolled up.
    follow: element => {
        let atEnd = true;
        element.addEventListener('scroll', () => { atEnd = element.scrollHeight - element.scrollTop - element.clientHeight < 24; });
        new MutationObserver(() => { if (atEnd) element.scrollTop = element.scrollHeight; }).observe(element, { childList: true, subtree: true });
        element.scrollTop = element.scrollHeight;
    },
    // Sends the form of a text field with Ctrl+Enter. Fields tell what was typed when they are left, so this one has to tell it first.
    submitByKey: field => field.addEventListener('keydown', event => {
        if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
            event.preventDefault();
            field.dispatchEvent(new Event('change', { bubbles: true }));
            field.form.requestSubmit();
        }
    }),
    // Selects the word at a line and a column, both from 1.
    goTo: (field, line, column) => {
        const start = field.value.split('\n').slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0) + column - 1;
        field.focus();
        field.setSelectionRange(start, start + (/^[\w$]+/.exec(field.value.slice(start))?.[0].length ?? 1));
    },
    // A text behind the # of the address: it outlives a reload and can be sent to others, and browsers send it to no server.
    keepInAddress: text => history.replaceState(history.state, '', location.pathname + location.search + (text ? '#' + encodeURIComponent(text) : '')),
    textInAddress: () => {
        try {
            return decodeURIComponent(location.hash.slice(1));
        } catch {
            return '';
        }
    },
    download: async (name, stream) => {
        const link = document.createElement('a');
        link.href = URL.createObjectURL(new Blob([await stream.arrayBuffer()], { type: 'text/csv' }));
        link.download = name;
        link.click();
        URL.revokeObjectURL(link.href);
    },
    copy: text => navigator.clipboard?.writeText(text) ?? Promise.reject(new Error('no clipboard')),
};

// A tab's live connection would outlast a sign-out in another tab. Loaded anew, it asks for the token.
const signOuts = new BroadcastChannel('cluster-sign-out');
signOuts.onmessage = () => location.reload();
if (location.pathname.endsWith('/sign-in') && location.hash === '#signed-out') {
    history.replaceState(history.state, '', location.pathname);
    signOuts.postMessage('');
}

// A restarted dashboard does not know this page's circuit any more: load the page anew rather than ask the reader to.
document.getElementById('components-reconnect-modal')?.addEventListener('components-reconnect-state-changed', event => {
    if (event.detail.state === 'rejected') location.reload();
    if (event.detail.state === 'failed') setTimeout(() => location.reload(), 2000);
});
