using System.Diagnostics;

namespace Cluster.StandIn;

/// <summary>A web application with endpoints that set its health, make it exit, and start child processes.</summary>
internal static class Service
{
    public static async Task RunAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        var application = builder.Build();
        var health = "Healthy";
        application.MapGet("/health", () => Results.Json(
            new { status = health, entries = new { membership = new { status = health, description = $"membership is {health}" } } },
            statusCode: health == "Unhealthy" ? 503 : 200));
        application.MapPost("/health/{state}", (string state) => health = state);
        application.MapPost("/exit/{code}", (int code) => Environment.Exit(code));
        application.MapGet("/environment", () => Environment.GetEnvironmentVariables());

        // A grandchild in a session of its own, out of reach of signals to this process's group.
        application.MapPost("/child", () => Process.Start("setsid", ["sleep", "1000"]).Id);
        await application.RunAsync();
        Console.WriteLine("ended in order");
    }
}
