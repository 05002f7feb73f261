using System.Text.Json.Serialization;
using Cluster.Sagas;

namespace Cluster.Dashboard.Api;

/// <summary>An intervention in all unfinished sagas that match.</summary>
/// <param name="Reason">The reason, for each saga's audit trail.</param>
/// <param name="By">The operator's name.</param>
/// <param name="Search">Only sagas whose ID contains this text.</param>
/// <param name="Kind">Only sagas of this kind.</param>
/// <param name="State">Only sagas in this state.</param>
/// <param name="Attention">Only sagas that need an operator's attention.</param>
/// <param name="From">Only sagas that were started at this time or later.</param>
/// <param name="To">Only sagas that were started before this time.</param>
internal sealed record MendSagas(
    [property: JsonRequired] string Reason, string? By = null, string? Search = null, string? Kind = null, SagaState? State = null,
    bool Attention = false, DateTimeOffset? From = null, DateTimeOffset? To = null)
{
    internal SagaFilter Filter => new() { Text = Search, Kind = Kind, State = State, NeedsAttention = Attention, From = From, To = To };
}
