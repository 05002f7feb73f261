using System.ComponentModel;
using System.Text.Json;

namespace Cluster.Dashboard.Api;

/// <summary>A signal for a saga.</summary>
internal sealed record SignalSaga
{
    [Description("The signal: the name of the step that waits for it.")]
    public required string Name { get; init; }

    [Description("Its payload, as the saga's class declares it; none by default.")]
    public JsonElement Payload { get; init; }

    [Description("The sender's name, which is stored with the saga.")]
    public string? By { get; init; }
}
