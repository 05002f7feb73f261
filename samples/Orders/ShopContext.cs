using Microsoft.EntityFrameworkCore;

namespace Orders;

public sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Product> Products => Set<Product>();

    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Shipment> Shipments => Set<Shipment>();
}

/// <summary>A product and its price in cents.</summary>
public sealed record Product(string Id, long Price);

public sealed record Order(Guid Id, string Customer, string Product, int Quantity, long Total)
{
    public string Status { get; set; } = "paid";
}

public sealed record Shipment(long Id, Guid OrderId);
