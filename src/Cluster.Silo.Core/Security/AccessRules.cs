using Cluster.Security;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo.Security;

/// <summary>The permissions of programs, by certificate name, from the silo's <c>Cluster:Access</c> section.</summary>
internal sealed class AccessRules
{
    public const string SectionName = "Cluster:Access";

    private readonly Dictionary<string, Grant[]> _grants;

    private AccessRules(Dictionary<string, Grant[]> grants) => _grants = grants;

    /// <summary>The rules, or null when there are none and every client may do everything.</summary>
    /// <exception cref="ClusterException">A rule cannot be read; the message names its key.</exception>
    public static AccessRules? From(IConfiguration configuration)
    {
        var programs = configuration.GetSection(SectionName).GetChildren().ToList();
        return programs.Count == 0
            ? null
            : new AccessRules(programs.ToDictionary(program => program.Key, program => Parse(program), StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>Returns the reason for denying a call, or null if it is allowed.</summary>
    /// <param name="program">The name in its certificate.</param>
    /// <param name="call">The operation.</param>
    /// <param name="name">The name of the target resource, or null if it has none.</param>
    public string? Refuse(string program, GuardedCall call, string? name)
    {
        var grants = _grants.GetValueOrDefault(program) ?? [];
        if (Array.Exists(grants, grant => grant.Covers(call, name)))
            return null;

        var subject = name is null ? call.Does : $"{call.Does} '{name}'";
        var area = call.ReadAreas is { } areas ? string.Join(" or ", areas) : call.Area;
        var rule = area is null ? "" : $" or the rule {area}{(name is null ? "" : $":{name}")}";
        return $"The program '{program}' may not {subject}. "
            + $"This requires the role {string.Join(" or ", call.Roles)}{rule}, and {SectionName}:{program} of the silos "
            + (grants.Length == 0 ? "is not set." : $"has only {string.Join(", ", grants.Select(grant => grant.Text))}.");
    }

    private static Grant[] Parse(IConfigurationSection program)
    {
        var grants = (program.Value ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(text => new Grant(text)).ToArray();
        return grants.Length > 0 && Array.Find(grants, grant => !grant.IsValid) is not { } wrong
            ? grants
            : throw new ClusterException(
                $"{program.Path} is '{program.Value}'. Write {GuardedCall.Viewer}, {GuardedCall.Operator}, {GuardedCall.Developer} or "
                + $"{string.Join(", ", GuardedCall.Areas)}, separated by commas; "
                + $"{string.Join(", ", GuardedCall.NamedAreas)} may have a name or the beginning of names, as in registers:billing/*.");
    }

    /// <summary>A role, an area, or an area restricted to a name pattern.</summary>
    private sealed record Grant(string Text)
    {
        private readonly string _area = Text.Split(':', 2)[0];
        private readonly string? _names = Text.Contains(':', StringComparison.Ordinal) ? Text.Split(':', 2)[1] : null;

        public bool IsValid => _names is null
            ? Text is GuardedCall.Viewer or GuardedCall.Operator or GuardedCall.Developer
                || GuardedCall.Areas.Contains(Text, StringComparer.Ordinal)
            : _names.Length > 0 && !_names.AsSpan(0, _names.Length - 1).Contains('*')
                && GuardedCall.NamedAreas.Contains(_area, StringComparer.Ordinal);

        public bool Covers(GuardedCall call, string? name)
        {
            if (_names is null)
                return Text == call.Area || call.Roles.Concat(call.ReadAreas ?? []).Contains(Text, StringComparer.Ordinal);
            if (_area != call.Area || name is null)
                return false;
            return _names.EndsWith('*') ? name.StartsWith(_names[..^1], StringComparison.Ordinal) : name == _names;
        }
    }
}
