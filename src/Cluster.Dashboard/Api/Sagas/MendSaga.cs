using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>An operator's intervention in a saga.</summary>
/// <param name="Reason">The reason, which is stored with the saga.</param>
/// <param name="Step">The step's name.</param>
/// <param name="By">The operator's name.</param>
internal sealed record MendSaga(
    [property: JsonRequired, Description("The reason, for the audit trail.")] string Reason,
    [property: Description("The step. Required for skip. Retry defaults to all waiting steps.")] string? Step = null,
    [property: Description("The operator's name, for the audit trail.")] string? By = null);
