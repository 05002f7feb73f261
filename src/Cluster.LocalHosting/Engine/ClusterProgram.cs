using System.Net.Http.Json;
using System.Text.Json;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Supervision;

namespace Cluster.LocalHosting.Engine;

/// <summary>A .NET program of the cluster: either a service with a health endpoint, or a program that runs to completion.</summary>
/// <param name="assembly">The path of the assembly to run.</param>
/// <param name="port">The HTTP port, or null for a program that runs to completion.</param>
/// <param name="variables">Returns the environment. Called at each start.</param>
/// <param name="http">The client for health checks.</param>
internal sealed class ClusterProgram(string assembly, int? port, Func<Dictionary<string, string>> variables, HttpClient http)
    : ResourceDriver
{
    public override string Type => "project";

    public override string Source => Path.GetFileNameWithoutExtension(assembly);

    public override IReadOnlyList<string> Endpoints { get; } = port is null ? [] : [$"http://127.0.0.1:{port}"];

    public override bool RunsToCompletion => port is null;

    public override Task<ProcessSpec?> PrepareAsync(CancellationToken cancellationToken) =>
        Task.FromResult<ProcessSpec?>(
            new ProcessSpec(DotnetHost.Find(), ["exec", assembly], variables(), Path.GetDirectoryName(assembly)!));

    public override async Task<HealthReport> CheckAsync(CancellationToken cancellationToken)
    {
        if (RunsToCompletion)
            return HealthReport.Healthy;

        try
        {
            using var response = await http.GetAsync(new Uri($"{Endpoints[0]}/health"), cancellationToken);
            var reason = await ReasonAsync(response, cancellationToken);
            return response.IsSuccessStatusCode
                ? new HealthReport(true, reason)
                : HealthReport.Unhealthy(reason ?? $"/health answered {(int)response.StatusCode}");
        }
        catch (HttpRequestException e)
        {
            return HealthReport.Unhealthy($"/health cannot be reached: {e.Message}");
        }
        catch (TaskCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return HealthReport.Unhealthy($"/health did not respond within {http.Timeout.TotalSeconds} s");
        }
    }

    /// <summary>
    /// Describes the entries that are not healthy. Returns null if all are healthy or the response is not a health report.
    /// </summary>
    private static async Task<string?> ReasonAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        try
        {
            var report = response.Content.Headers.ContentType?.MediaType == "application/json"
                ? await response.Content.ReadFromJsonAsync<Report>(cancellationToken)
                : null;
            var reasons = report?.Entries?.Where(entry => entry.Value.Status != "Healthy")
                .Select(entry => entry.Value.Description is { Length: > 0 } text ? text : entry.Key);
            return report?.Status is null or "Healthy" ? null
                : string.Join("; ", reasons ?? []) is { Length: > 0 } all ? all
                : report.Status;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed record Report(string? Status, Dictionary<string, ReportEntry>? Entries);

    private sealed record ReportEntry(string? Status, string? Description);
}
