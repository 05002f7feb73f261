using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>Tests the HTTP API and the page for files in stores.</summary>
[Collection(ClusterCollection.Name)]
public sealed class FilesTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task File_AboveTheServersDefaultLimit_IsKept_AndItsDownloadFailsIfItChanges()
    {
        var url = UrlOf("large/bytes");
        var bytes = RandomNumberGenerator.GetBytes(40 << 20);
        using var content = new ByteArrayContent(bytes);
        using var put = await cluster.Http.PutAsync(url, content, Cancel);

        var listed = await cluster.Http.GetFromJsonAsync<JsonElement>("api/files?path=store://main/large", Cancel);
        Assert.Equal(bytes.Length, listed[0].GetProperty("length").GetInt32());
        Assert.Equal(SHA256.HashData(bytes), SHA256.HashData(await cluster.Http.GetByteArrayAsync(url, Cancel)));

        // A new connection has small buffers, so the dashboard cannot have sent the whole file yet.
        using var reader = new HttpClient { BaseAddress = cluster.Http.BaseAddress };
        reader.DefaultRequestHeaders.Authorization = cluster.Http.DefaultRequestHeaders.Authorization;
        using var download = await reader.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, Cancel);
        Assert.Equal(HttpStatusCode.OK, await SendAsync(cluster.Http, "PUT", url, ""));
        await Assert.ThrowsAsync<HttpRequestException>(() => download.Content.ReadAsByteArrayAsync(Cancel));
        Assert.Empty(await cluster.Http.GetByteArrayAsync(url, Cancel));
        Assert.Equal(HttpStatusCode.NoContent, await SendAsync(cluster.Http, "DELETE", url));
    }

    [LongTheory]
    [InlineData("GET", "api/file?path=store://main/missing", HttpStatusCode.NotFound)]
    [InlineData("DELETE", "api/file?path=store://main/missing", HttpStatusCode.NotFound)]
    [InlineData("GET", "api/file?path=store://main/../client.json", HttpStatusCode.BadRequest)]
    [InlineData("GET", "api/file?path=data/client.json", HttpStatusCode.BadRequest)]
    [InlineData("PUT", "api/file?path=store://main/", HttpStatusCode.BadRequest)]
    [InlineData("GET", "api/files", HttpStatusCode.BadRequest)]
    public async Task Request_ThatIsWrong_GetsItsStatus(string method, string url, HttpStatusCode status) =>
        Assert.Equal(status, await SendAsync(cluster.Http, method, url));

    [LongFact]
    public async Task Upload_AsAForm_IsRefused()
    {
        using var form = new MultipartFormDataContent();
        using var response = await cluster.Http.PutAsync(UrlOf("form.csv"), form, Cancel);

        Assert.Contains("curl -T", await response.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task WebPage_OpenedInABrowser_IsSavedInsteadOfRendered()
    {
        await SendAsync(cluster.Http, "PUT", UrlOf("web/größe.html"), "<h1>Rendered</h1>");
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.Page.GotoAsync("/api/stores");

        var download = await tab.Page.RunAndWaitForDownloadAsync(
            () => tab.Page.EvaluateAsync("url => { location.href = url; }", $"/{UrlOf("web/größe.html")}"));

        Assert.Equal("<h1>Rendered</h1>", await File.ReadAllTextAsync(await download.PathAsync(), Cancel));
    }

    [LongFact]
    public async Task User_WhoIsNoDeveloper_CanOnlyList()
    {
        const string Token = "the-token-of-an-operator";
        var url = UrlOf("roles/a.csv");
        await SendAsync(cluster.Http, "PUT", url, "kept");
        await using var dashboard = await cluster.AnotherDashboardAsync(
            new() { ["Cluster__Dashboard__Users__ada__Token"] = Token, ["Cluster__Dashboard__Users__ada__Roles"] = "operator" }, Token);
        using var ada = dashboard.Client(Token);
        using var anonymous = dashboard.Client(null);

        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(ada, "PUT", url, "replaced"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(ada, "DELETE", url));
        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(anonymous, "GET", url));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(ada, "GET", url));
        Assert.Equal("kept", await cluster.Http.GetStringAsync(url, Cancel));

        await using var tab = await chromium.OpenAsync(dashboard.Url);
        await tab.Page.GotoAsync("/files?path=store://main/roles");
        await tab.Page.GetByLabel("Token").FillAsync(Token);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(tab.Page.Locator(".file-actions")).ToHaveTextAsync("");
        await Expect(tab.Page.GetByText("Upload files")).ToHaveCountAsync(0);
    }

    [LongFact]
    public async Task Backup_IsDownloadedOnlyByAnOperator()
    {
        const string Token = "the-token-of-a-developer";
        var (backup, other) = (UrlOf("kept/monday"), UrlOf("kept/other"));
        await SendAsync(cluster.Http, "PUT", backup, "Cluster backup\nregisters");
        await SendAsync(cluster.Http, "PUT", other, "Cluster notes");
        await using var dashboard = await cluster.AnotherDashboardAsync(
            new() { ["Cluster__Dashboard__Users__ada__Token"] = Token, ["Cluster__Dashboard__Users__ada__Roles"] = "developer" }, Token);
        using var ada = dashboard.Client(Token);

        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(ada, "GET", backup));
        Assert.Equal("Cluster notes", await ada.GetStringAsync(other, Cancel));
        Assert.Equal(HttpStatusCode.OK, await SendAsync(cluster.Http, "GET", backup));
    }

    [LongFact]
    public async Task Page_UploadsReplacesDownloadsDeletesAndQueries()
    {
        const string Name = "O'Neil & <b>100% #1+.csv";
        await using var tab = await chromium.OpenAsync(cluster.Url);
        var page = tab.Page;
        var dialog = page.GetByRole(AriaRole.Dialog);
        await tab.GoAsync("/files");
        await Expect(page.GetByLabel("Path")).ToHaveValueAsync("store://main/");
        await page.GetByLabel("Path").FillAsync("store://main/new folder");
        await page.GetByLabel("Path").PressAsync("Enter");
        await Expect(page.GetByLabel("Parent folder")).ToHaveAttributeAsync("href", "files?path=store%3A%2F%2Fmain%2F");

        await page.GetByLabel("Upload files").SetInputFilesAsync([Payload(Name, "city\nRome\n"), Payload("notes.txt", "first")]);
        await Expect(page.Locator("tbody td:first-child")).ToHaveTextAsync([Name, "notes.txt"]);
        await page.GetByLabel("Upload files").SetInputFilesAsync([Payload("notes.txt", "second"), Payload(Name, "city\nBergen\n")]);
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Skip" }).ClickAsync();
        await dialog.Filter(new() { HasText = Name }).GetByRole(AriaRole.Button, new() { Name = "Replace" }).ClickAsync();
        await Expect(page.Locator("tbody")).ToContainTextAsync("12 B");
        await tab.ShootBothWidthsAsync("files-list");

        var notes = page.Locator("tr", new() { HasText = "notes.txt" });
        var download = await page.RunAndWaitForDownloadAsync(() => notes.GetByText("Download").ClickAsync());
        Assert.Equal(("notes.txt", "first"), (download.SuggestedFilename, await File.ReadAllTextAsync(await download.PathAsync(), Cancel)));
        await notes.GetByText("Delete").ClickAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await Expect(notes).ToHaveCountAsync(0);

        await page.GetByRole(AriaRole.Link, new() { Name = "Query" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Run" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Result" })).ToContainTextAsync("Bergen");
    }

    [LongFact]
    public async Task Page_LeftDuringAnUpload_AsksFirst_AndTheUploadCanBeCancelled()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/files");
        await tab.Page.RouteAsync(url => url.Contains("/api/file?", StringComparison.Ordinal), _ => { });
        await tab.Page.GetByLabel("Upload files").SetInputFilesAsync(Payload("stalled.csv", "a"));
        await tab.Page.Locator("progress[value]").WaitForAsync();

        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Silos", Exact = true }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Stay" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();

        await Expect(tab.Page.Locator(".card .notice")).ToContainTextAsync("Uploading stopped at stalled.csv. Cancel");
    }

    private static string UrlOf(string key) => $"api/file?path=store://main/{key}";

    private static FilePayload Payload(string name, string text) =>
        new() { Name = name, MimeType = "text/plain", Buffer = Encoding.UTF8.GetBytes(text) };

    private static async Task<HttpStatusCode> SendAsync(HttpClient http, string method, string url, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url) { Content = body is null ? null : new StringContent(body) };
        using var response = await http.SendAsync(request, Cancel);
        return response.StatusCode;
    }
}
