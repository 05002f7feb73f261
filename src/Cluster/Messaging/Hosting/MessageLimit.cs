using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Messaging.Hosting;

/// <summary>
/// The size of the largest message that this process sends: the configured <c>MaxMessageBodySize</c>. Orleans' own check closes the
/// connection without notifying the caller, so <see cref="LimitedTransport"/> enforces the limit instead.
/// </summary>
internal sealed class MessageLimit
{
    public int Bytes { get; private set; } = new ClientMessagingOptions().MaxMessageBodySize;

    /// <summary>The largest payload that fits in one message, leaving room for the other fields.</summary>
    public int WholeBytes => Bytes / 10 * 9;

    /// <summary>
    /// The size of the pieces of a larger payload. Other calls wait for the connection while a piece is sent, and grain storage in memory
    /// passes a piece on as JSON, at nearly three times its size.
    /// </summary>
    public int PieceBytes => Math.Min(4 << 20, Bytes / 4);

    /// <summary>The limit of a client; Orleans' default for other grain factories.</summary>
    public static MessageLimit Of(IGrainFactory grains) => (grains as IClusterClient)?.ServiceProvider.GetService<MessageLimit>() ?? new();

    public static void AddToClient(IServiceCollection services)
    {
        if (Add<ClientMessagingOptions>(services) is not { } limit)
            return;
        services.PostConfigure<ClientConnectionOptions>(connections => connections.ConfigureConnection(limit.Enforce));
    }

    /// <summary>Takes the limit over from Orleans; null if that was done before.</summary>
    public static MessageLimit? Add<TOptions>(IServiceCollection services)
        where TOptions : MessagingOptions
    {
        if (services.Any(service => service.ServiceType == typeof(MessageLimit)))
            return null;
        var limit = new MessageLimit();
        services.Complete<TOptions>((options, _) => (limit.Bytes, options.MaxMessageBodySize) = (options.MaxMessageBodySize, int.MaxValue));
        services.AddSingleton(provider =>
        {
            _ = provider.GetRequiredService<IOptions<TOptions>>().Value;
            return limit;
        });
        return limit;
    }

    /// <summary>Must be a connection's last middleware, so that it sees messages before TLS encrypts them.</summary>
    public void Enforce(IConnectionBuilder builder) => builder.Use(Before);

    private ConnectionDelegate Before(ConnectionDelegate next) => connection =>
    {
        connection.Transport = new LimitedTransport(connection.Transport, this);
        return next(connection);
    };
}
