using System.ComponentModel;
using System.Text.Json;

namespace Cluster.Dashboard.Api;

/// <summary>A saga to be started.</summary>
internal sealed record StartSaga
{
    [Description("The saga's name, see /api/sagas/kinds.")]
    public required string Kind { get; init; }

    [Description("Its identity; under one that there is, nothing is started. A new one by default.")]
    public string? Id { get; init; }

    [Description("Its first state, as its class has it; an empty object by default.")]
    public JsonElement State { get; init; }
}
