using System.Net.Http.Json;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Sql;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>Fetches everything that a caller can read. It discovers routes, pages and methods, so that it covers new ones too.</summary>
internal static partial class Crawler
{
    private static readonly string[] UndocumentedRoutes =
    [
        "/metrics", "/health", "/orleans/DashboardCounters", "/orleans/ClusterStats", "/orleans/Reminders", "/orleans/TopGrainMethods",
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Gets every route of the OpenAPI document, with each name for its required parameters.</summary>
    public static async Task<List<(string Source, string Text)>> ApiAsync(HttpClient http, string[] names)
    {
        var document = (await http.GetFromJsonAsync<JsonNode>("/openapi/v1.json", Cancel))!;
        var routes = document["paths"]!.AsObject().Where(path => path.Value!["get"] is not null).Select(path => path.Key + string.Concat(
            (path.Value!["get"]!["parameters"]?.AsArray() ?? [])
                .Where(parameter => (string?)parameter!["in"] == "query" && (bool?)parameter["required"] == true)
                .Select((parameter, index) => $"{(index == 0 ? '?' : '&')}{parameter!["name"]}={{name}}")));
        var found = new List<(string, string)>();

        // Register watches never end, and they expose the same data as the other register routes.
        foreach (var route in routes.Concat(UndocumentedRoutes).Except(["/api/registers/{name}/watch", "/api/register-watch"]))
        {
            foreach (var url in Fill(route, names))
            {
                using var response = await http.GetAsync(url.Replace("/logs", "/logs?tail=2000", StringComparison.Ordinal), Cancel);
                found.Add((route, await response.Content.ReadAsStringAsync(Cancel)));
            }
        }

        return found;
    }

    /// <summary>Visits every page, and the page of each job and stream.</summary>
    public static async Task<List<(string Source, string Text)>> PagesAsync(Tab tab, string[] jobs, string[] streams)
    {
        var routes = Directory.GetFiles(Repository.File("src", "Cluster.Dashboard", "Components"), "*.razor", SearchOption.AllDirectories)
            .SelectMany(file => PageRoute().Matches(File.ReadAllText(file))).Select(route => route.Groups[1].Value);
        var found = new List<(string, string)>();
        foreach (var route in routes.Except(["/sign-in", "/error", "/not-found"]))
        {
            foreach (var url in Fill(route, route.Split('/')[1] switch { "jobs" => jobs, "streams" => streams, _ => ["none"] }))
            {
                await tab.GoAsync(url);
                await Expect(tab.Page.GetByText(new Regex("^(Loading|Connecting|Asking|Looking).*…"))).ToHaveCountAsync(0);
                foreach (var model in await tab.Page.Locator(".learn-models details").AllAsync())
                {
                    await model.Locator("summary").ClickAsync();
                    await Expect(model).ToContainTextAsync("Versions");
                }

                // These two would load their contents later.
                await Expect(tab.Page.Locator("[data-view]")).ToHaveCountAsync(0);
                await Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Log", Exact = true })).ToHaveCountAsync(0);
                found.Add((route, await tab.Page.ContentAsync()));
            }
        }

        return found;
    }

    /// <summary>Calls every read method that needs at most one argument, on the client's properties and on the handles.</summary>
    public static async Task<List<(string Source, string Text)>> ClientAsync(ClusterClient client, object[] handles, string[] names)
    {
        var found = new List<(string, string)>();
        foreach (var part in typeof(ClusterClient).GetProperties().Select(property => property.GetValue(client)!).Concat(handles))
        {
            foreach (var method in part.GetType().GetMethods().Where(method => Reading().IsMatch(method.Name)))
            {
                object?[] values = method.GetParameters().Where(one => !one.IsOptional).Select(one => one.ParameterType).ToArray() switch
                {
                    [] => [null],
                    [var type] when type == typeof(string) => [.. names],
                    [var type] when type == typeof(SqlQuery) => [.. names.Select(name => SqlQuery.FromText($"FROM '{name}'"))],
                    [var type] when type.Name.EndsWith("Filter", StringComparison.Ordinal) => [Activator.CreateInstance(type)],
                    _ => [],
                };
                foreach (var value in values)
                    found.Add(($"{part.GetType().Name}.{method.Name}", await CallAsync(part, method, value)));
            }
        }

        return found;
    }

    private static async Task<string> CallAsync(object part, MethodInfo method, object? value)
    {
        try
        {
            method = method.IsGenericMethod ? method.MakeGenericMethod(typeof(JsonElement)) : method;
            var arguments = Array.ConvertAll(method.GetParameters(), parameter => parameter.IsOptional ? parameter.DefaultValue : value);
            object? result = await (dynamic)method.Invoke(part, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
            using var reader = result is Stream stream ? new StreamReader(stream) : null;
            return reader is null ? JsonSerializer.Serialize(result) : await reader.ReadToEndAsync(Cancel);
        }
        catch (Exception e) when (e is ClusterException or ArgumentException)
        {
            return e.ToString();
        }
    }

    private static IEnumerable<string> Fill(string route, string[] names) =>
        names.Select(name => Placeholder().Replace(route, Uri.EscapeDataString(name))).Distinct();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex("@page \"(.*)\"")]
    private static partial Regex PageRoute();

    [GeneratedRegex(@"^(List|Find|Describe|Get|Read|Open|Query|Statistics|Wait)\w*Async$")]
    private static partial Regex Reading();
}
