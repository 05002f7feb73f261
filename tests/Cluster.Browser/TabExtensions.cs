using Microsoft.Playwright;

namespace Cluster.Browser;

internal static class TabExtensions
{
    /// <summary>Takes a phone and a desktop screenshot of the open page, without loading it again.</summary>
    public static async Task ShootBothWidthsAsync(this Tab tab, string name)
    {
        foreach (var (width, theme) in new[] { (390, ColorScheme.Dark), (1280, ColorScheme.Light) })
        {
            await tab.Page.EmulateMediaAsync(new() { ColorScheme = theme });
            await tab.Page.SetViewportSizeAsync(width, 820);
            await tab.Page.EvaluateAsync("scrollTo(0, 0)");
            await tab.ShootAsync($"{name}-{width}");
        }
    }

    /// <summary>Navigates as a link does, which is much faster than loading a page. The new page must have a different title.</summary>
    public static async Task NavigateAsync(this Tab tab, string path, string title)
    {
        await tab.Page.Locator("main[aria-busy=false]").WaitForAsync();
        await tab.Page.EvaluateAsync("path => Blazor.navigateTo(path)", path);
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = title, Level = 1, Exact = true })).ToBeVisibleAsync();
    }

    public static ILocator Region(this Tab tab, string name) => tab.Page.GetByRole(AriaRole.Region, new() { Name = name, Exact = true });
}
