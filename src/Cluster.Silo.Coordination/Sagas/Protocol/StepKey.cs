namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The parts of <see cref="Cluster.Sagas.SagaStep.Key"/>. Participants store its text, so the format must not change.</summary>
internal readonly record struct StepKey(string SagaId, string Incarnation, string Branch)
{
    public static StepKey Parse(string key)
    {
        var slash = key.LastIndexOf('/');
        var dot = key.LastIndexOf('.', slash);
        return new(key[..dot], key[(dot + 1)..slash], key[(slash + 1)..]);
    }

    public override string ToString() => $"{SagaId}.{Incarnation}/{Branch}";
}
