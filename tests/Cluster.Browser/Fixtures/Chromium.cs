using System.Collections.Concurrent;
using Cluster.Browser;
using Microsoft.Playwright;

[assembly: AssemblyFixture(typeof(Chromium))]

namespace Cluster.Browser;

/// <summary>One headless Chromium, shared by all tests. The tests are skipped if Chromium is not installed.</summary>
public sealed class Chromium : IAsyncLifetime
{
    /// <summary>The headless shell comes first: it needs half the processor time of the whole browser.</summary>
    private static readonly string[] Names =
        ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
    private static readonly string[] Arguments =
    [
        "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-sync",
        "--no-first-run",
    ];

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>By a dashboard's address, whether its tabs start signed in with the secret of the tests' cluster.</summary>
    internal static ConcurrentDictionary<string, bool> SignsInAsOwner { get; } = new();

    public async ValueTask InitializeAsync()
    {
        Assertions.SetDefaultExpectTimeout(Polling.Milliseconds);
        if (Find() is not { } path)
            return;

        // A failed launch would fail every test before any product code runs, so report it and retry.
        for (var attempt = 1; _browser is null; attempt++)
        {
            try
            {
                _playwright?.Dispose();
                _playwright = await Playwright.CreateAsync();
                _browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = path, Headless = true, Args = Arguments });
            }
            catch (Exception e) when (e is PlaywrightException or TimeoutException && attempt < 3)
            {
                await Console.Error.WriteLineAsync($"Chromium did not start in attempt {attempt}: {e}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();

        _playwright?.Dispose();
    }

    /// <summary>Opens a tab with its own cookies.</summary>
    public async Task<Tab> OpenAsync(string url, int width = 1280, int height = 820, ColorScheme prefers = ColorScheme.Light)
    {
        Assert.SkipWhen(
            _browser is null, $"No Chromium was found on the PATH ({string.Join(", ", Names)}); install one to run the browser tests.");
        var context = await _browser!.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = url,
            ColorScheme = prefers,

            // Without a GPU, animations cost CPU time on every frame for as long as the page is open.
            ReducedMotion = ReducedMotion.Reduce,
            ViewportSize = new ViewportSize { Width = width, Height = height },
        });
        context.SetDefaultTimeout(Polling.Milliseconds);
        if (SignsInAsOwner.GetValueOrDefault(url))
        {
            using var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
            using var http = new HttpClient(handler);
            using var signedIn = await http.GetAsync($"{url}/login?t={RunningCluster.Secret}");
            var cookie = handler.CookieContainer.GetAllCookies().Single();
            await context.AddCookiesAsync([new Cookie { Name = cookie.Name, Value = cookie.Value, Url = url }]);
        }

        return new Tab(context, await context.NewPageAsync(), url);
    }

    private static string? Find() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .SelectMany(folder => Names.Select(name => Path.Combine(folder, OperatingSystem.IsWindows() ? $"{name}.exe" : name)))
        .FirstOrDefault(File.Exists);
}
