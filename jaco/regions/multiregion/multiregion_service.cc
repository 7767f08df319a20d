#include "jaco/regions/multiregion/multiregion_service.h"

#include <utility>

#include "jaco/env/draw_seed.h"

namespace jaco::regions {

SubmissionContext MultiregionService::ContextFor(const server::Caller& caller) {
  SubmissionContext context{.own_region = calls_->region()};
  for (const Region* member : calls_->state().Members())
    context.members.insert(member->name());
  context.change = [this, caller](const std::string& region, CopyCall call,
                                  bool is_optional, JobCopies::Reply reply) {
    copies_.Change(caller, region, std::move(call), is_optional,
                   std::move(reply));
  };
  return context;
}

void MultiregionService::Register(const server::Caller& caller,
                                  jobs::JobRegister request,
                                  server::Reply<Result> reply) {
  RegisterEverywhere(ContextFor(caller), std::move(request),
                     env::DrawSeed(*node_->env().entropy) | 1,
                     std::move(reply));
}

void MultiregionService::Stop(const server::Caller& caller,
                              jobs::JobStop request,
                              server::Reply<Result> reply) {
  StopEverywhere(ContextFor(caller), std::move(request), std::move(reply));
}

}  // namespace jaco::regions
