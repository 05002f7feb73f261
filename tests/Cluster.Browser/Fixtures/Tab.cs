using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>A browser tab on the dashboard. It records external requests and script errors, which no page may cause.</summary>
public sealed class Tab : IAsyncDisposable
{
    /// <summary>
    /// In pixels. A list of 500 rows is ten times as tall on a phone, and painting all of it starves the silos for seconds.
    /// </summary>
    private const int TallestShot = 5000;

    private readonly IBrowserContext _context;
    private readonly ConcurrentQueue<string> _violations = new();
    private volatile TaskCompletionSource? _networkChanged;

    internal Tab(IBrowserContext context, IPage page, string origin)
    {
        _context = context;
        Page = page;
        var authority = new Uri(origin).Authority;
        page.PageError += (_, error) => _violations.Enqueue($"script error: {error}");
        context.Request += (_, request) =>
        {
            if (new Uri(request.Url) is { Scheme: "http" or "https" or "ws" or "wss" } url && url.Authority != authority)
                _violations.Enqueue($"loaded from outside: {url}");
        };
        page.RequestFailed += (_, request) =>
        {
            if (request.Failure == "net::ERR_NETWORK_CHANGED")
                _networkChanged?.TrySetResult();
        };
        page.Console += (_, message) =>
        {
            if (message.Type == "error" && message.Text.Contains("Content Security Policy", StringComparison.Ordinal))
                _violations.Enqueue(message.Text);
        };
    }

    public IPage Page { get; }

    /// <summary>Opens a page and waits until it is interactive.</summary>
    public async Task GoAsync(string path)
    {
        // Chromium aborts its requests when the machine's addresses change, for example when another test creates a network.
        Task loading;
        do
        {
            _networkChanged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            loading = LoadAsync(path);
            await Task.WhenAny(loading, _networkChanged.Task);
        }
        while (_networkChanged.Task.IsCompleted);

        await loading;
    }

    /// <summary>Saves a screenshot, and asserts that the page has no external requests, script errors or horizontal overflow.</summary>
    public async Task ShootAsync(string name, bool fullPage = true)
    {
        var top = new Clip { Width = Page.ViewportSize!.Width, Height = TallestShot };
        await Page.ScreenshotAsync(new PageScreenshotOptions { Path = Repository.Screenshot(name), FullPage = fullPage, Clip = top });
        var overflow = await Page.EvaluateAsync<int>("document.documentElement.scrollWidth - document.documentElement.clientWidth");
        Assert.True(overflow <= 0, $"{name} is {overflow} px wider than the screen.");
        Assert.True(_violations.IsEmpty, $"{name}: {string.Join('\n', _violations.Distinct())}");
    }

    /// <summary>Drops the page's connection abruptly, as when a laptop goes to sleep.</summary>
    public async Task GoOfflineAsync()
    {
        await _context.SetOfflineAsync(true);
        await Page.EvaluateAsync("Blazor._internal.forceCloseConnection()");
    }

    public Task GoOnlineAsync() => _context.SetOfflineAsync(false);

    public async ValueTask DisposeAsync() => await _context.DisposeAsync();

    private async Task LoadAsync(string path)
    {
        var live = Page.WaitForWebSocketAsync(
            new PageWaitForWebSocketOptions { Predicate = socket => socket.Url.Contains("/_blazor", StringComparison.Ordinal) });
        await Page.GotoAsync(path);
        await live;
        // Prerendered HTML has no event handlers, so a click would be lost. Wait for the first interactive render.
        await Page.Locator("main[aria-busy=false] h1").First.WaitForAsync();
        try
        {
            await Page.WaitForLoadStateAsync(LoadState.NetworkIdle, new() { Timeout = 20_000 });
        }
        catch (TimeoutException)
        {
            // This wait only lets script modules load. Playwright does not always report the state after a tab's second navigation.
            TestContext.Current.AddWarning($"{path} is live, but its network did not become idle.");
        }
    }
}
