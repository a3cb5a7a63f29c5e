using Microsoft.AspNetCore.DataProtection.EntityFrameworkCore;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Identity.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Veche.Libraries.App;

/// <summary>Identity's users, and the keys of their cookies.</summary>
public sealed class Accounts(DbContextOptions<Accounts> options) : IdentityDbContext<IdentityUser>(options), IDataProtectionKeyContext
{
    /// <inheritdoc/>
    public DbSet<DataProtectionKey> DataProtectionKeys => Set<DataProtectionKey>();

    /// <summary>Two of these at once would add two users.</summary>
    internal static void Seed(DbContext context)
    {
        if (!context.Set<IdentityUser>().Any())
        {
            context.Add(new IdentityUser("admin"));
            context.SaveChanges();
        }
    }
}
