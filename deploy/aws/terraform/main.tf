# The CloudFormation stack of millrace aws template as a Terraform or OpenTofu module: docs/operations/aws.md.
# An update returns when CloudFormation is done; millrace aws status --wait follows the nodes.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 5.0" }
  }
}

variable "name" {
  description = "Name of the stack"
  type        = string
}

variable "template_file" {
  description = "What millrace aws template has printed, for up to 3 nodes in a zone"
  type        = string
}

variable "parameters" {
  description = "Parameters of the template, by its names"
  type        = map(string)
}

resource "aws_cloudformation_stack" "millrace" {
  name          = var.name
  template_body = file(var.template_file)
  parameters    = var.parameters
  capabilities  = ["CAPABILITY_IAM"]

  # The creation may wait an hour for each node, and so may an update with a template of 0.4.0.
  timeouts {
    create = "3h"
    update = "12h"
  }
}

output "outputs" {
  description = "BootstrapServers, AuthorityParameter, AdminPasswordSecret, Bucket, HostedZoneId, NodeRoleArn, NodeSecurityGroupId, ImageId, and the ids of a VPC that the stack has made"
  value       = aws_cloudformation_stack.millrace.outputs
}
